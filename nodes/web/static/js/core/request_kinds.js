// What the outbox knows about each kind of request: how to name it, and how to find its effects.

import { get, missingNodes, Problem, Unreachable } from "./api.js";
import { joinFacts, time, windowText } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { pathOf } from "./if_unchanged.js";
import { points, zoneAt } from "./point_store.js";
import { zoneOf } from "./zones.js";

const LISTED_MAX = 500;
const CLOCK_ERROR_MS = 3_000; // of `now()` against a node's clock

/**
 * `effects(entry)` resolves to what a request has brought about, and throws as `get` does while that can't be known.
 * `subject`: what these effects are, a `booking` or a `charge`.
 * `refusal(answer)` returns the problem that a successful response amounts to, or null.
 * `readAgain(answer)` resolves to a successful response with its bookings as they are now, as far as they can be read.
 * `choosesPoint`: the user has chosen the point, and could choose another.
 * `finishesAlone`: the status 202 is final, because the node goes on until the work is done.
 * `isStepwise`: a failed attempt may have done a part of the work, whatever its response says.
 * `isIdempotent`: the request does no harm if it is executed twice.
 */
const KINDS = {
  reserve: { effects: newBookings, subject: "booking", readAgain: presentBooking, choosesPoint: true },
  book_for: { effects: newBookings, subject: "booking" },
  weekly: { effects: newBookings, subject: "booking", readAgain: presentDays, choosesPoint: true, isStepwise: true },
  trip: {
    effects: newTrips,
    subject: "booking",
    readAgain: (trip) => withStops(trip, presentBooking),
    choosesPoint: true,
  },
  move: { effects: movedReservations, readAgain: presentBooking },
  plug_in: { effects: newSessions, subject: "charge", readAgain: presentSession, choosesPoint: true },
  start: { effects: newSessions, subject: "charge", readAgain: presentSession },
  stop: { effects: stoppedSessions },
  relocate: { effects: relocated },
  needs: { isIdempotent: true },
  change: { effects: changedPoints, isIdempotent: true },
  cancel: { effects: cancelled, refusal: movedMeanwhile },
  cancel_trip: { effects: cancelledTrip, finishesAlone: true },
  leave: { effects: cancelled },
};

/** Return what is known about a request's kind; for some kinds, nothing. */
export const kindOf = (entry) => KINDS[entry.kind] ?? {};

/** Return what a request brings about: a `booking`, a `charge`, or another `change`. */
export const subjectOf = (entry) => kindOf(entry).subject ?? "change";

/** Return the id of the point or site that a request concerns. Ids of reservations and sessions begin with the point's. */
export const placeOf = ({ path, body }) =>
  body?.point_id ?? body?.site_id ?? body?.stops?.[0].point_id ?? path.match(/[a-z0-9-]+\.[a-z0-9-]+/)?.[0];

/** Return the id of the node that carries out a request. */
const ownerOf = (entry) => placeOf(entry)?.split(".")[0];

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

/** Resolve to a trip with the stops that `read(stop)` gets from their owners. The coordinator knows no later changes. */
const withStops = async (trip, read) => ({ ...trip, stops: await Promise.all(trip.stops.map(read)) });

/** Read the driver's bookings of one collection from the node that carries out a request. */
async function listed(collection, entry, filter = {}) {
  const values = { driver_id: entry.body.driver_id ?? entry.before.driver_id, node: ownerOf(entry), limit: LISTED_MAX };
  const page = await get(`/v1/${collection}`, { ...values, ...filter });
  if (missingNodes(page).length > 0) throw new Unreachable("the node's bookings are missing");
  return page.items;
}

const isSince = (entry, ms) => ms >= entry.madeMs - CLOCK_ERROR_MS;

async function newBookings(entry) {
  const waiting = await listed("waiting", entry); // first, because an entry may become a reservation meanwhile
  const reservations = await listed("reservations", entry, { active: true });
  const isNew = (item) => isSince(entry, item.created_ms) && !item.replaces && !item.trip_id;
  return [...waiting, ...reservations].filter((item) => isNew(item) && isAskedFor(item, entry.body));
}

/** Whether a reservation or waiting entry has the place and the time of a request. A node may postpone a start. */
function isAskedFor(item, body) {
  const isAtPlace = body.site_id ? item.is_any_point || item.site_id === body.site_id : item.point_id === body.point_id;
  if (!isAtPlace) return false;
  if (body.days) return time(item.end_ms ?? 0, zoneAt(item.point_id ?? pointAtSite(body.site_id)?.id)) === body.end;
  if (body.duration_s) return item.start_ms === null || item.start_ms <= item.created_ms;
  return item.end_ms === body.end_ms;
}

/** Return the request that cancels a reservation or a place in line, unless it has changed since it was read. */
export function cancellationOf(booking, isOperators = false) {
  const path = pathOf(booking) + (isOperators ? "?by=operator" : "");
  return { kind: booking.status === "WAITING" ? "leave" : "cancel", method: "DELETE", path, before: booking };
}

/** Return the requests that cancel a trip. The stops come first, because a trip's version doesn't cover them. */
export function tripCancellations({ id, stops }) {
  const reserved = stops.filter(({ status }) => status === "RESERVED");
  return [
    ...reserved.map((stop) => cancellationOf(stop)),
    { kind: "cancel_trip", method: "DELETE", path: `/v1/trips/${id}` },
  ];
}

async function newTrips(entry) {
  const trips = (await listed("trips", entry)).filter((trip) => isSince(entry, trip.created_ms));
  if (trips.some(({ status }) => status === "PENDING")) throw new Unreachable("a trip is not decided yet");
  const route = (stops) => stops.map((stop) => `${stop.point_id} ${stop.end_ms}`).join();
  const found = trips.filter(({ status, stops }) => status === "CONFIRMED" && route(stops) === route(entry.body.stops));
  return Promise.all(found.map((trip) => withStops(trip, (stop) => get(pathOf(stop)))));
}

async function movedReservations(entry) {
  const { before, body } = entry;
  const hasWindow = (item, window) => item.end_ms === window.end_ms && item.start_ms === window.start_ms;
  const wanted = { start_ms: body.start_ms ?? before.start_ms, end_ms: body.end_ms };
  return (await listed("reservations", entry, { active: true })).filter(
    (item) => [item.id, item.replaces].includes(before.id) && hasWindow(item, wanted) && !hasWindow(item, before),
  );
}

async function newSessions(entry) {
  const running = await listed("sessions", entry, { active: true });
  return running.filter((session) => session.point_id === placeOf(entry) && isSince(entry, session.started_ms));
}

async function stoppedSessions({ path }) {
  const session = await get(path.replace(/\/stop$/, ""));
  return session.ended_ms === null ? [] : [session];
}

async function cancelled({ path }) {
  const booking = await get(path.split("?")[0]);
  return booking.status === "CANCELED" && booking.reason !== "relocated" ? [booking] : [];
}

/** A trip counts as cancelled only when all owners have responded. Until then, nothing shows whether that has begun. */
async function cancelledTrip(entry) {
  const found = await cancelled(entry);
  if (found.length === 0) throw new Unreachable("the trip's cancellation may be under way");
  return found;
}

async function relocated({ path }) {
  const reservation = await get(path.replace(/\/[^/]+$/, ""));
  return reservation.reason === "relocated" ? [reservation] : [];
}

async function changedPoints({ path, body }) {
  const point = await get(path, { fresh: true });
  return hasValues(point, body) ? [point] : [];
}

/** Whether an object has all values of another, at any depth. */
function hasValues(actual, wanted) {
  if (wanted === null || typeof wanted !== "object") return (actual ?? null) === wanted;
  return Object.entries(wanted).every(([name, value]) => hasValues(actual?.[name], value));
}

/** Nodes confirm the cancellation of a relocated reservation, although the reservation that replaces it stays. */
function movedMeanwhile({ reason }) {
  return reason === "relocated" ? new Problem(409, { type: "moved-meanwhile" }, null) : null;
}
