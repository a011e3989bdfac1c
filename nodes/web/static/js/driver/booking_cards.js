// The cards of what is ahead of a driver: reservations, places in line, and trips.

import { h } from "preact";
import { endText, isOver } from "../core/booking_end.js";
import { useBookedLine } from "../core/estimate.js";
import { day, joinFacts, moment, windowText } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { changeOf } from "../core/if_unchanged.js";
import { whyOut } from "../core/point_facts.js";
import { nameOfPoint, points, zoneAt } from "../core/point_store.js";
import { explainOutcome } from "../core/problems.js";
import { cancellationOf, cancellationOfTrip } from "../core/request_kinds.js";
import { now } from "../core/server_time.js";
import { toast } from "../core/toast.js";
import { inform } from "../core/ui/dialog.js";
import { buttonLink, buttonRow, caption, cardBody, linkTo, smallText } from "../core/ui/elements.js";
import { useClock } from "../core/ui/hooks.js";
import { icon, warningNote } from "../core/ui/icons.js";
import { placeName, positionText, wantedTime } from "../core/waiting.js";
import { areBookingsComplete, unavailableNodes } from "./bookings.js";
import { moveButton } from "./move_dialog.js";
import { needsText } from "./needs_fields.js";
import { isAffected } from "./notices.js";
import { useRequestButton } from "./request_buttons.js";

/** Return the card of a reservation or a place in line. */
export const bookingCard = (booking) =>
  h(booking.status === "WAITING" ? EntryCard : ReservationCard, { key: booking.id, booking });

const pointLink = ({ point_id: id }) => linkTo(`#/point/${id}`, nameOfPoint(id));

const addressOf = ({ point_id: id }) => points.get(id)?.location.address;

function ReservationCard({ booking }) {
  const price = useBookedLine(booking);
  const { warning, buttons, outcomes } = useControls(booking);
  const content = cardBody(
    h("h3", {}, pointLink(booking)),
    smallText(joinFacts([addressOf(booking), price, needsText(booking, zoneAt(booking.point_id))])),
    h("p", { class: "window-text" }, wantedTime(booking)),
    smallText(startHint(booking)),
    booking.entry_id && h("p", { class: "note good" }, t(booking.replaces ? "mine.moved" : "waiting.booked")),
    warning,
    buttonRow(buttons),
    outcomes,
  );
  return h("li", { class: "card booking", "data-key": booking.id }, content);
}

function EntryCard({ booking }) {
  const leave = useRequestButton(t("waiting.leave"), {
    request: (seen = booking) => cancellationOf(seen),
    question: () => [t("waiting.leave_ask"), t("waiting.leave"), t("waiting.stay")],
    onDone: () => toast(t("waiting.left")),
  });
  const content = cardBody(
    h("h3", {}, placeName(booking)),
    h("p", { class: "window-text" }, wantedTime(booking)),
    h("p", { role: "status" }, positionText(booking)),
    booking.replaces && h("p", { class: "note bad" }, t("waiting.point_failed")),
    smallText(t("waiting.hint")),
    buttonRow(leave.button),
    leave.outcome,
  );
  return h("li", { class: "card entry" }, content);
}

/**
 * Return the trips that have a stop ahead, soonest first. The owners' `reservations` have the
 * stops, and the coordinators' `trips` have each stop's `cancellation`. Either stands in for the other while a node is down.
 */
export function groupTrips(reservations, trips) {
  const listed = new Map(trips.flatMap(({ stops }) => stops).map((stop) => [stop.id, stop]));
  const isOwnerDown = ({ id }) => unavailableNodes().includes(id.split(".")[0]);
  const unread = [...listed.values()].filter((stop) => isOwnerDown(stop) && stop.end_ms > now());
  const read = reservations.filter((item) => item.trip_id && item.reason !== "relocated");
  const stops = [...read, ...unread.filter((stop) => !read.some(({ id }) => id === stop.id))]
    .map((stop) => ({ ...stop, cancellation: listed.get(stop.id)?.cancellation }))
    .sort((a, b) => a.start_ms - b.start_ms);
  const ids = new Set(stops.filter((stop) => !isOver(stop)).map((stop) => stop.trip_id));
  return [...ids].map((id) => ({
    ...trips.find((trip) => trip.id === id),
    id,
    stops: stops.filter((stop) => stop.trip_id === id),
  }));
}

/** The card of a trip. It can be cancelled once its coordinator `isAsked` for the trip's version. */
export function TripCard({ trip, isAsked }) {
  const cancel = useRequestButton(t("trip.cancel"), {
    request: () => cancellationOfTrip(trip),
    question: () => [t("trip.cancel_ask"), t("trip.cancel"), t("trip.cancel_no"), keptWarning(trip.stops)],
    onDone: (entry) => (entry.answer.stops.every(isOver) ? toast : inform)(explainOutcome(entry)),
  });
  const isOffered = trip.stops.some((stop) => mayCancel(stop) && stop.cancellation !== "PENDING");
  const lines = trip.stops.map((stop) => h(StopLine, { key: stop.id, stop }));
  const content = cardBody(
    h("h3", {}, tripTitle(trip.stops)),
    h("ol", { class: "stop-lines" }, lines),
    isAsked && isOffered && trip.status !== "CANCELED" && buttonRow(cancel.button),
    cancel.outcome,
  );
  return h("li", { class: "card trip" }, content);
}

/** Return the warning about the stops that can't be cancelled any more, if there are any. */
function keptWarning(stops) {
  const names = stops.filter((stop) => !isOver(stop) && !mayCancel(stop)).map((stop) => nameOfPoint(stop.point_id));
  return names.length > 0 && warningNote(h("p", {}, t("trip.will_keep", { names: names.join(", ") })));
}

/** Return a trip's title. The stops are counted only if no node's bookings are missing. */
function tripTitle(stops) {
  if (stops.every(({ status }) => status === "PENDING")) return t("trip.pending");
  const firstDay = day(stops[0].start_ms, zoneAt(stops[0].point_id));
  const hasAllStops = areBookingsComplete("open") && areBookingsComplete("past");
  return hasAllStops ? t("trip.of", { n: stops.length, day: firstDay }) : t("trip.on", { day: firstDay });
}

function StopLine({ stop }) {
  const price = useBookedLine(stop);
  const { warning, buttons, outcomes } = useControls(stop);
  const isReserved = stop.status === "RESERVED";
  const isLeaving = stop.cancellation === "PENDING";
  const facts = joinFacts([wantedTime(stop), addressOf(stop), price, !isReserved && t(`reservation.${stop.status}`)]);
  return h(
    "li",
    { class: "stop-line", "data-key": stop.id },
    h("span", { class: "what" }, pointLink(stop), caption(facts)),
    isReserved && stop.cancellation && warningNote(h("p", {}, t(`trip.stop.${stop.cancellation}`))),
    isReserved && !isLeaving && smallText(startHint(stop)),
    warning,
    stop.version && !isLeaving && h("span", { class: "buttons" }, buttons),
    outcomes,
  );
}

/** Return the `buttons` that apply to a reservation now, their `outcomes`, and the `warning` that its point is out of service. */
function useControls(reservation) {
  useClock(1000);
  const start = useRequestButton([icon("plug"), t("mine.start")], {
    look: "primary",
    request: () => startOf(reservation),
    onDone: ({ answer }) => toast(endText(answer) || t("mine.started", { name: nameOfPoint(answer.point_id) })),
  });
  const cancel = useRequestButton(t("mine.cancel"), {
    request: (seen = reservation) => cancellationOf(seen),
    question: (seen = reservation) => [cancelQuestion(seen), t("mine.cancel_yes"), t("mine.cancel_no")],
    onDone: ({ answer }) => toast(t("mine.canceled", { name: nameOfPoint(answer.point_id) })),
  });
  const isReserved = reservation.status === "RESERVED";
  const buttons = [
    mayStart(reservation) && start.button,
    isReserved && !isAffected(reservation) && moveButton("mine.move", reservation),
    mayCancel(reservation) && cancel.button,
  ];
  const outage = isAffected(reservation) && outageAdvice(reservation);
  return {
    buttons,
    outcomes: [start.outcome, cancel.outcome],
    warning: warningNote(outage, { role: "status", hidden: !outage }),
  };
}

const startOf = (reservation) => ({
  kind: "start",
  method: "POST",
  ...changeOf(reservation, "/start"),
  body: { driver_id: driver() },
});

const mayCancel = (item) => item.status === "RESERVED" && now() <= (item.cancel_until_ms ?? Infinity);

const cancelQuestion = ({ point_id: id, start_ms: startMs, end_ms: endMs }) =>
  t("mine.cancel_ask", { name: nameOfPoint(id), when: windowText(startMs, endMs, zoneAt(id)) });

function outageAdvice({ point_id: id, point_status: status, is_any_point: isAnyPoint }) {
  const why = h("strong", {}, whyOut(points.get(id) ?? { status }));
  const advice = h("p", {}, why, " ", t(isAnyPoint ? "mine.will_move" : "mine.out_of_service"));
  return h("div", {}, advice, buttonLink(`#/point/${id}`, t("mine.others")));
}

/** Return from when on a reservation can be used. */
const opensMs = (item) => item.start_ms - (points.get(item.point_id)?.terms.early_start_s ?? 0) * 1000;

const mayStart = (item) => item.status === "RESERVED" && opensMs(item) <= now() && !isAffected(item);

/** Return when a reservation that is ahead can be used. */
function startHint(item) {
  const at = (ms) => ({ when: moment(ms, zoneAt(item.point_id)) });
  if (item.status === "PENDING") return t("mine.pending");
  if (isAffected(item)) return "";
  if (!mayStart(item)) return t("mine.opens", at(opensMs(item)));
  return Number.isFinite(item.no_show_ms) ? t("mine.open_until", at(item.no_show_ms)) : t("mine.open");
}
