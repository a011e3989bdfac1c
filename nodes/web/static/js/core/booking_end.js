// Whether a reservation, a place in line, a charge or a trip has ended, and the words for that.

import { t } from "./i18n.js";

const ENDED = ["FULFILLED", "CANCELED", "NO_SHOW", "REJECTED", "COMPLETED", "INVALID", "BOOKED", "EXPIRED"];

/** Whether a reservation, a place in line or a charge has ended. */
export const isOver = (booking) => ENDED.includes(booking.status);

/** Whether a booking was cancelled because another booking has taken its place. */
export const hasMoved = (booking) => ["relocated", "moved"].includes(booking.reason);

/** Return what to say in place of a confirmation if the booking that a request has made has ended since; else "". */
export function endText(booking) {
  if (booking.stops?.some(isOver)) return t("ended.trip");
  if (!isOver(booking)) return "";
  if ("started_ms" in booking) return t("ended.charge");
  if (booking.status === "BOOKED") return t("changed.booked");
  if (hasMoved(booking)) return t("ended.moved");
  return t(booking.status === "CANCELED" ? "ended.cancelled" : "ended.booking");
}
