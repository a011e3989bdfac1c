// What the outbox knows about each kind of request: how to name it, and how to read its response.

import { get, Problem, query, silentNodeOf } from "./api.js";
import { joinFacts, windowText } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { changeOf, ifVersion, pathOf } from "./if_unchanged.js";
import { points } from "./point_store.js";
import { zoneOf } from "./zones.js";

/**
 * `subject`: what the request brings about, a `booking` or a `charge`.
 * `isUndecided(response, isRepetition)`: a successful response lacks the outcome, so the request is repeated.
 * `readAgain(answer)` resolves to a successful response with its bookings as they are now, as far as they can be read.
 * `isSecondHand`: even the first response needs `readAgain`, because it doesn't come from the bookings' owners.
 * `choosesPoint`: the user has chosen the point, and could choose another.
 * `isStepwise`: a failed attempt may have done a part of the work, whatever its response says.
 */
const KINDS = {
  reserve: { subject: "booking", readAgain: presentBooking, choosesPoint: true },
  book_for: { subject: "booking", readAgain: presentBooking },
  rebook: { subject: "booking", readAgain: presentBooking },
  weekly: { subject: "booking", readAgain: presentDays, choosesPoint: true, isStepwise: true },
  trip: {
    subject: "booking",
    isUndecided: ({ status }) => status === 202,
    readAgain: presentStops,
    choosesPoint: true,
  },
  move: { readAgain: presentBooking },
  plug_in: { subject: "charge", readAgain: presentSession, choosesPoint: true },
  start: { subject: "charge", readAgain: presentSession },
  cancel_trip: { readAgain: presentStops, isSecondHand: true },
  cancel_several: { isUndecided: hasUndecidedItems, isStepwise: true },
};

/** Return what is known about a request's kind; for some kinds, nothing. */
export const kindOf = (entry) => KINDS[entry.kind] ?? {};

/** Return what a request brings about: a `booking`, a `charge`, or another `change`. */
export const subjectOf = (entry) => kindOf(entry).subject ?? "change";

/** Return the id of the point or site that a request concerns. Ids of reservations and sessions begin with the point's. */
export const placeOf = ({ path, body }) =>
  body?.point_id ?? body?.site_id ?? body?.stops?.[0].point_id ?? path.match(/[a-z0-9-]+\.[a-z0-9-]+/)?.[0];

const pointAtSite = (siteId) => points.all().find((point) => point.site_id === siteId);

/** Return a request in a few words: "Reservation · Farol · today 14:30 – 15:30". */
export function describeRequest(entry) {
  const id = placeOf(entry);
  const { site_id: siteId, start_ms: startMs, end_ms: endMs } = entry.body ?? {};
  const point = siteId ? pointAtSite(siteId) : points.get(id);
  return joinFacts([
    tOrNull(`request.${entry.kind}`) ?? t("request.change"),
    entry.page ?? (siteId ? point?.site_name : point?.name),
    startMs && endMs && windowText(startMs, endMs, zoneOf(point)),
  ]);
}

function presentBooking(booking) {
  return get(pathOf(booking)).catch(() => booking);
}

function presentSession(session) {
  return get(`/v1/sessions/${session.id}`).catch(() => session);
}

async function presentDays({ items }) {
  const presentDay = async (day) => (day.status < 300 ? { ...day, body: await presentBooking(day.body) } : day);
  return { items: await Promise.all(items.map(presentDay)) };
}

/** Resolve to a trip with its stops as their owners have them. The coordinator knows no later changes. */
async function presentStops(trip) {
  const presentStop = async (stop) => ({ ...stop, ...(await presentBooking(stop)) });
  return { ...trip, stops: await Promise.all(trip.stops.map(presentStop)) };
}

/** Return the `Problem` of an item of a response about several bookings, or null if the item has succeeded. */
export const problemOf = ({ status, body }) => (status < 300 ? null : new Problem(status, body, null));

/** Whether a repetition may cancel more. Bookings whose node is known to be down, and has got no attempt, just stay. */
function hasUndecidedItems({ data }, isRepetition) {
  const staysUntouched = ({ body }) => !isRepetition && body.outcome === "none" && silentNodeOf(body);
  return data.items.some((item) => problemOf(item)?.isPassing && !staysUntouched(item));
}

const authorQuery = (isOperators) => query({ by: isOperators ? "operator" : null });

/** Return the request that cancels a reservation or a place in line, unless it has changed since it was read. */
export function cancellationOf(booking, isOperators = false) {
  const kind = booking.status === "WAITING" ? "leave" : "cancel";
  return { kind, method: "DELETE", ...changeOf(booking, authorQuery(isOperators)) };
}

/** Return the request that cancels those of several bookings that haven't changed since they were read. */
export function cancellationOfSeveral(bookings, isOperators) {
  const body = { items: bookings.map(({ id, version }) => ({ id, version })) };
  return { kind: "cancel_several", method: "POST", path: `/v1/cancellations${authorQuery(isOperators)}`, body };
}

/** Return the request that cancels those stops of a trip that haven't changed since they were read. */
export function cancellationOfTrip({ id, version, stops }) {
  // The version 0 stands for the planned window. A stop that only its coordinator has shown has no version, and a pending
  // stop gets a new version when its owner learns of the trip's confirmation.
  const seenVersion = (stop) => (stop.status === "PENDING" ? 0 : (stop.version ?? 0));
  const open = stops.filter((stop) => ["RESERVED", "PENDING"].includes(stop.status));
  const conditions = open.map((stop) => `&if_stop=${stop.id}:${seenVersion(stop)}`);
  return { kind: "cancel_trip", method: "DELETE", path: ifVersion(`/v1/trips/${id}`, version) + conditions.join("") };
}
