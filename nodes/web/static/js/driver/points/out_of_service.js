// What drivers are told about a point that is out of service, or not for them: why, and which other points they can use.

import { h } from "preact";
import { t } from "../../core/i18n.js";
import { mayUse } from "../../core/identity.js";
import { isUnusable, metresBetween, whyNotTheirs, whyOut } from "../../core/point_facts.js";
import { points } from "../../core/point_store.js";
import { shown } from "../../core/status.js";
import { warningNote } from "../../core/ui/icons.js";
import { pointRows } from "./point_list.js";

const OTHERS = 3;

const isUsable = (point) => mayUse(point) && !isUnusable(point);

/** A warning, and the nearest points with the same connector; nothing while the driver can use the point. */
export function OutOfService({ point }) {
  if (isUsable(point)) return null;
  const others = alternatives(point);
  return h(
    "div",
    { class: "out-of-service" },
    warningNote(h("p", {}, whyNotTheirs(point) || whyOut(point)), { role: "alert" }),
    others.length > 0 && h("div", {}, h("h2", {}, t("out.others")), pointRows(others, point.location)),
  );
}

function alternatives({ connector, location }) {
  const usable = points
    .all()
    .filter((each) => each.connector === connector && isUsable(each) && shown(each.status) !== "UNKNOWN");
  return usable
    .map((point) => ({ point, metres: metresBetween(location, point.location) }))
    .sort((a, b) => a.metres - b.metres)
    .slice(0, OTHERS)
    .map(({ point }) => point);
}
