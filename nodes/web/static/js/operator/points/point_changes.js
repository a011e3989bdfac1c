// An operator's changes of a point that take one press: its service, and its retirement.

import { h } from "preact";
import { t } from "../../core/i18n.js";
import { ifVersion, isOutdated } from "../../core/if_unchanged.js";
import { submit } from "../../core/outbox.js";
import { refreshPoint, storePoint } from "../../core/point_store.js";
import { explainOutcome } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { confirm } from "../../core/ui/dialog.js";
import { smallText, stack } from "../../core/ui/elements.js";
import { warningNote } from "../../core/ui/icons.js";
import { ReservationList } from "./reservation_list.js";

/** Whether a point is under maintenance or faulty. */
export const isOut = ({ maintenance, fault }) => maintenance || Boolean(fault);

/** Take a point out of service, or put it back. */
export const switchService = (point) => (isOut(point) ? putBack(point) : takeOut(point));

/** Begin a point's maintenance, once the operator has seen whose reservations that affects. */
async function takeOut(point) {
  const question = t("operator.out_ask", { name: point.name });
  if (await confirm(question, t("operator.out_yes"), t("operator.out_no"), () => h(ReservationList, { point })))
    changePoint(point, { maintenance: true });
}

/** End a point's maintenance, and clear its fault if the operator says that it has been fixed. */
async function putBack(point) {
  let seen = point;
  if (point.fault) {
    const question = t("operator.fault_ask", { name: point.name, fault: point.fault });
    if (!(await confirm(question, t("operator.fault_yes"), t("operator.fault_no")))) return;
    seen = await changePoint(point, { fault: "" }); // nodes take that only alone
  }
  if (!seen?.maintenance) return;
  const isBack = await changePoint(seen, { maintenance: false });
  if (!isBack && point.fault) toast(t("operator.half_back", { name: point.name }), "bad");
}

/** Retire a point, once the operator has seen what that affects. */
export async function retire(point) {
  const content = () =>
    stack(
      point.session_id !== null && warningNote(h("p", {}, t("points.retire_charging"))),
      h("p", {}, t("points.retire_reservations")),
      h(ReservationList, { point }),
      smallText(t("points.retire_station")),
    );
  if (await confirm(t("points.retire_ask", { name: point.name }), t("points.retire"), t("cancel"), content))
    changePoint(point, { retired: true });
}

/** Return the request that changes a point, unless its settings differ from those that the user has `seen`. */
export function changeOfPoint(seen, body) {
  return { kind: "change", method: "PATCH", path: ifVersion(`/v1/points/${seen.id}`, seen.settings_version), body };
}

/** Change a point and report the result. Resolves to the changed point, or to null. `send` is that of a `useRequest`. */
export async function changePoint(point, body, send = (request) => submit(request).finished) {
  const entry = await send(changeOfPoint(point, body));
  if (entry.state === "done") {
    storePoint(entry.answer);
    toast(t("operator.changed", { name: point.name }));
  } else toast(explainOutcome(entry), "bad");
  if (isOutdated(entry.problem)) refreshPoint(point.id).catch(() => {}); // events bring it, too
  return entry.answer;
}
