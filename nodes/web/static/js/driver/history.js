// The driver's history: bookings that are over with their bills, and bills for which there is no booking.

import { h } from "preact";
import { hasMoved, isOver } from "../core/booking_end.js";
import { capital, energy, joinFacts, money, windowText } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { nameOfPoint, zoneAt } from "../core/point_store.js";
import { useGet, useOnChange } from "../core/ui/hooks.js";
import { beginning, placeName, wantedTime } from "../core/waiting.js";
import { bookings } from "./bookings.js";

const HISTORY_MOST = 40;
const CANCELLED_FIRST = 2; // the further days of a cancelled series come last, or they would bury the receipts

/** Return the props of the history's rows, newest first. */
export function useHistory() {
  const over = [
    ...bookings("sessions").filter(isOver),
    ...bookings("reservations").filter((item) => isOver(item) && item.status !== "FULFILLED"),
    ...bookings("waiting").filter(({ status }) => status === "EXPIRED"),
  ];
  const filters = { driver_id: driver(), current: true, time: "ended", limit: HISTORY_MOST, totals: false };
  const bills = useGet(driver() && "/v1/bills", filters);
  useOnChange(over.map(({ id, witness }) => `${id} ${witness}`).join(), bills.refresh);

  const rows = new Map(over.map((item) => [item.id, { key: item.id, item, bill: null }]));
  for (const bill of bills.data?.items ?? []) {
    const key = bill.session_id ?? bill.reservation_id ?? bill.id;
    rows.set(key, { key, item: bill, ...rows.get(key), bill });
  }
  const atMs = ({ item }) => item.started_ms ?? Math.min(beginning(item), item.released_ms ?? Infinity);
  const newestFirst = [...rows.values()].sort((a, b) => atMs(b) - atMs(a));
  const isCancelledAhead = ({ item, bill }) => bill === null && item.released_ms < item.start_ms;
  const further = newestFirst.filter(isCancelledAhead).slice(CANCELLED_FIRST);
  return [...newestFirst.filter((row) => !further.includes(row)), ...further].slice(0, HISTORY_MOST);
}

/** Return a row of a list of past charges: `name` and `facts` at its left, `result` and `note` at its right. */
export function pastRow({ key = null, href = null, name, facts, result, resultLook = null, note }) {
  const what = h("span", { class: "what" }, h("strong", {}, name), h("small", {}, facts));
  const when = h("span", { class: "when" }, h("b", { class: resultLook }, result), h("small", {}, note));
  return h("li", { key }, h("a", { class: "past row", href }, what, when));
}

/** Return what follows a row's note if the row leads to a receipt. */
export const receiptMark = () => [" · ", h("u", {}, t("receipt.title"))];

/** The row of a booking or a bill, `item`, with the `bill` that is valid for it. */
export function PastRow({ item, bill }) {
  if (item.status === "EXPIRED") {
    const result = t("waiting.expired");
    return pastRow({ name: placeName(item), facts: wantedTime(item), result, note: t("waiting.none_free") });
  }
  const isCharge = "started_ms" in item;
  const startMs = isCharge ? item.started_ms : item.start_ms;
  const endMs = isCharge ? (item.ended_ms ?? startMs) : item.end_ms;
  const facts = joinFacts([
    item.stop_pending && t("charge.stop_pending"),
    isCharge && item.reason === "station" && item.station_id === null && t("charge.not_begun"),
    capital(windowText(startMs, endMs, zoneAt(item.point_id))),
  ]);
  const outcome = isCharge ? chargeOutcome(item, bill) : reservationOutcome(item, bill);
  return pastRow({ name: nameOfPoint(item.point_id), facts, ...outcome });
}

const billed = (bill, note) => ({
  href: `#/receipt/${bill.id}`,
  result: money(bill.incl_minor, bill.currency),
  note: [note, receiptMark()],
});

function chargeOutcome(session, bill) {
  if (bill) return billed(bill, energy(bill.energy_wh));
  const result = money(session.cost_minor, session.currency);
  if (session.status === "INVALID") return { result, note: t("charge.invalid") };
  return { href: `#/receipt/${session.id}`, result, note: energy(session.energy_wh) };
}

function reservationOutcome(reservation, bill) {
  const { status, reason } = reservation;
  if (!bill && hasMoved(reservation)) return { result: t("mine.has_moved"), note: t("mine.reason.relocated") };
  const result = tOrNull(`reservation.${status}`) ?? status;
  if (bill) return billed(bill, result);
  return { result, note: status === "REJECTED" ? t("mine.trip_refused") : tOrNull(`mine.reason.${reason}`) };
}
