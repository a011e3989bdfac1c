// Dialogs in which an operator cancels or moves a driver's reservation, or reserves for a visitor.

import { h } from "preact";
import { t } from "../../core/i18n.js";
import { changeOf } from "../../core/if_unchanged.js";
import { now } from "../../core/server_time.js";
import { closingButton, confirm, Dialog, openDialog } from "../../core/ui/dialog.js";
import { buttonRow, softText } from "../../core/ui/elements.js";
import { needed } from "../../core/ui/form.js";
import { askAgain, OUTDATED } from "../../core/ui/present_booking.js";
import { settledName } from "../drivers/driver_name.js";
import {
  announce,
  askToSend,
  bookingOf,
  cancelBooking,
  describe,
  pointField,
  restOf,
  windowFields,
} from "./booking_requests.js";
import { otherPoints, relocateReservation } from "./relocate_dialog.js";

const HOUR_MS = 3_600_000;
const VISIT_START_MS = 9 * HOUR_MS; // after midnight; proposed for days other than today
const VISIT_MS = 2 * HOUR_MS;

/** Show a reservation with the actions that its status allows, and carry out the chosen action. */
export async function manageReservation(reservation, day) {
  const isReserved = reservation.status === "RESERVED";
  const buttons = buttonRow(
    (isReserved || reservation.status === "ACTIVE") && closingButton(t("mine.move"), moveReservation),
    isReserved && otherPoints(reservation).length > 0 && closingButton(t("site_day.relocate"), relocateReservation),
    isReserved && closingButton(t("mine.cancel_yes"), cancelReservation),
    closingButton(t("close"), null, { autofocus: true }),
  );
  const text = softText(describe(reservation, day));
  const action = await openDialog(() => h(Dialog, { title: reservation.driver_id }, text, buttons));
  await action?.(reservation, day);
}

async function cancelReservation(reservation, day, note = null) {
  const question = t("site_day.cancel_ask", { name: reservation.driver_id });
  const content = note ?? softText(describe(reservation, day));
  if (!(await confirm(question, t("mine.cancel_yes"), t("mine.cancel_no"), content))) return;
  await cancelBooking(reservation, (present, why) => cancelReservation(present, day, why));
}

async function moveReservation(reservation, day, note = null) {
  const fields = windowFields(reservation.start_ms, reservation.end_ms, day.zone);
  const move = async (body, { send }) =>
    announce(await send({ kind: "move", method: "PATCH", body, ...changeOf(reservation, "?by=operator") }), day);
  const result = await askToSend(t("move.title"), note ?? describe(reservation, day), fields, t("save"), move);
  if (result === OUTDATED) await askAgain(reservation, (present, why) => moveReservation(present, day, why));
}

/** Ask for a name, a time and a point, and reserve. */
export function bookForVisitor(day) {
  const siteId = day.groupPoints[0].site_id;
  const isFuture = day.fromMs > now();
  const startMs = isFuture ? day.fromMs + VISIT_START_MS : Math.ceil(now() / HOUR_MS) * HOUR_MS;
  const fields = {
    driver_id: { id: "visitor", label: t("drivers.name"), check: needed, maxlength: 100 },
    ...windowFields(startMs, startMs + VISIT_MS, day.zone),
    point_id: pointField(day.groupPoints, siteId ? [["", t("site_day.any_point")]] : []),
  };

  async function reserve({ driver_id: typedName, point_id: pointId, ...window }, { send }) {
    const name = await settledName(typedName);
    if (name === null) return null;
    const place = pointId ? { point_id: pointId } : { site_id: siteId };
    const body = { ...place, ...restOf(window), driver_id: name };
    return announce(await send(bookingOf(body)), day);
  }

  return askToSend(t("site_day.visitor"), t("site_day.visitor_hint"), fields, t("booking.reserve"), reserve);
}
