// The power that a charging session gets at a site, why it is less than the point's, and the driver's needs.
// The page controls no car, so it only reads the limit: acknowledging one would free power that may still flow.

import { h } from "preact";
import { get } from "../core/api.js";
import { moment, power } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { ifVersion } from "../core/if_unchanged.js";
import { zoneAt } from "../core/point_store.js";
import { toast } from "../core/toast.js";
import { buttonRow, smallText } from "../core/ui/elements.js";
import { useRead } from "../core/ui/hooks.js";
import { needsText, useNeeds } from "./needs_fields.js";
import { useRequestButton } from "./request_buttons.js";

const READ_MS = 4_000; // neither lists nor events have the limit

/** The share of a session that has a limit. `firstLimit` is shown until the limit has been read again. */
export function PowerShare({ session, firstLimit }) {
  const { data } = useRead(["power", session.id], () => get(`/v1/sessions/${session.id}`), READ_MS);
  const limit = data === null ? firstLimit : data.power;
  if (!limit) return null;
  const zone = zoneAt(session.point_id);
  const isUntold = limit.version === 0 && !session.station_id;
  const amount = h("strong", {}, !isUntold && limitText(limit, session));
  const why = h("p", { class: "small" }, isUntold ? t("power.untold") : tOrNull(`power.${limit.reason}`));
  const later = limit.until_ms && t("power.later", { when: moment(limit.until_ms, zone), power: power(limit.then_w) });
  return h(
    "div",
    { class: "share" },
    h("div", { role: "status" }, amount, why),
    smallText(later),
    h("p", { class: "small" }, needsText(session, zone)),
    h(NeedsForm, { session, zone }),
  );
}

function limitText({ limit_w: limitW, reason }, session) {
  if (limitW === 0) return t("power.none");
  return t(reason === null ? "power.full" : "power.part", { power: power(limitW), most: power(session.max_power_w) });
}

function NeedsForm({ session, zone }) {
  const needs = useNeeds(`needs-${session.id}`, zone, session);
  function request() {
    const stated = needs.read();
    if (stated === null) return t("needs.wrong");
    const body = { driver_id: driver(), ...stated };
    return {
      kind: "needs",
      method: "PUT",
      path: ifVersion(`/v1/sessions/${session.id}/needs`, session.needs_version),
      body,
    };
  }
  const save = useRequestButton(t("save"), { request, onDone: () => toast(t("needs.saved")) });
  const onKeyDown = ({ key, target }) => key === "Enter" && target.matches("input") && save.press();
  const onSubmit = (event) => event.preventDefault();
  return h("form", { onKeyDown, onSubmit }, needs.fields(buttonRow(save.button), save.outcome));
}
