// The form that starts a charge without a reservation.

import { h } from "preact";
import { useState } from "preact/hooks";
import { endText, isOver } from "../../core/booking_end.js";
import { useEstimateText } from "../../core/estimate.js";
import { moment } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { driver, mayUse, promptForName } from "../../core/identity.js";
import { ifVersion, isOutdated } from "../../core/if_unchanged.js";
import { now } from "../../core/server_time.js";
import { actionButton, labelled, outcomeArea, smallText } from "../../core/ui/elements.js";
import { icon } from "../../core/ui/icons.js";
import { failureText, Progress, useRequest } from "../../core/ui/progress.js";
import { zoneOf } from "../../core/zones.js";
import { bookings, refreshBookings } from "../bookings.js";
import { allowedLength, LengthSelect } from "../length_select.js";
import { useNeeds } from "../needs_fields.js";
import { explainRefusal } from "../own_booking.js";
import { failureNote } from "../request_buttons.js";

const MINUTE_MS = 60_000;
const CHARGE_MS = 120 * MINUTE_MS; // until the user chooses another length

/** The form. Its controls are hidden, with their input, unless the point is free or has a car that may be the driver's. */
export function PlugInForm({ point }) {
  const [lengthMs, setLengthMs] = useState(allowedLength(CHARGE_MS, point.terms));
  const needs = useNeeds("charge", zoneOf(point));
  const { entry, isSending, send } = useRequest();
  const hasCar = point.status === "BLOCKED";
  const isOffered = mayUse(point) && (point.status === "AVAILABLE" || hasCar);

  async function start() {
    const stated = needs.read();
    if (stated === null) return;
    if (driver() === "") await promptForName(t("point.start_now")).then(refreshBookings);
    if (driver() === "") return;
    const own = dueReservation(point);
    const body = { driver_id: driver(), duration_s: lengthMs / 1000, ...stated };
    const { state, answer, problem } = await send({
      kind: "plug_in",
      method: "POST",
      path: ifVersion(`/v1/points/${point.id}/start`, own?.version),
      body,
    });
    if (state === "done" && !isOver(answer)) location.hash = "#/mine";
    if (isOutdated(problem)) refreshBookings();
  }

  function failure() {
    if (isOutdated(entry.problem)) return t("point.booking_changed");
    if (entry.state === "refused") return explainRefusal(entry.problem, point.id);
    return entry.state === "done" ? endText(entry.answer) : failureText(entry, start);
  }

  const length = h(LengthSelect, { id: "charge-length", ms: lengthMs, terms: point.terms, onPick: setLengthMs });
  const button = actionButton([icon("plug"), t("point.start_now")], start, { disabled: isSending });
  const why = entry && !isSending && failure();
  const controls = h(
    "div",
    { class: "plug-in-controls", hidden: !isOffered },
    hasCar && h("p", {}, t("point.plugged")),
    h("div", { class: "fields" }, labelled(t("point.length"), length), button),
    isOffered && h(EndAndCost, { point, wishedMs: lengthMs, wantedWh: needs.wantedWh }),
    needs.fields(),
  );
  const hidden = !isOffered && !isSending && !why; // whoever has lost the point to another driver has to learn that
  return h(
    "form",
    { class: "plug-in", hidden, onSubmit: (event) => event.preventDefault() }, // Enter starts no charge
    controls,
    outcomeArea(isSending && h(Progress, { entry }), why && failureNote(why)),
  );
}

/** Return the driver's reservation that a charge would use if it began now, or undefined. */
function dueReservation({ id, terms }) {
  const isDue = (item) => item.status === "RESERVED" && item.start_ms - terms.early_start_s * 1000 <= now();
  return bookings("reservations").findLast((item) => item.point_id === id && isDue(item));
}

/** When a charge that begins now would end, at the latest with the next reservation, and what it would cost. */
function EndAndCost({ point, wishedMs, wantedWh }) {
  const freeMs = (point.next_free?.end_ms ?? Infinity) - now();
  const possibleMs = Math.min(wishedMs, freeMs);
  const lengthMs = Math.max(1, Math.round(possibleMs / MINUTE_MS)) * MINUTE_MS;
  const cost = useEstimateText([{ point, startMs: null, lengthMs, wantedWh }]);
  const when = moment(freeMs < wishedMs ? point.next_free.end_ms : now() + wishedMs, zoneOf(point));
  return [
    smallText(t(freeMs < wishedMs ? "point.until_next" : "point.until", { when })),
    h("p", { class: "small" }, cost),
  ];
}
