// What the outbox knows about each kind of request: how to name it, how to find its effects, and how to undo them.

import { get, missingNodes, Problem, Unreachable } from "./api.js";
import { joinFacts, time, windowText } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { points, zoneAt } from "./point_store.js";
import { now } from "./server_time.js";
import { zoneOf } from "./zones.js";

const LISTED_MAX = 500;
const CLOCK_ERROR_MS = 3_000; // of `now()` against a node's clock
const JUST_BEGUN_MS = 60_000;

/**
 * `effects(entry)` resolves to what a request has brought about, and throws as `get` does while that can't be known.
 * `undo(effect, entry)` returns the request that undoes one effect, or null if the user has to decide.
 * `mayCost(effect)` returns whether an effect may be billed although it is undone.
 * `refusal(answer)` returns the problem that a successful response amounts to, or null.
 * `isStepwise`: a failed attempt may have done a part of the work, whatever its response says.
 */
const KINDS = {
  reserve: { effects: newBookings, undo: cancelBooking },
  book_for: { effects: newBookings, undo: cancelBooking },
  weekly: { effects: newBookings, undo: cancelBooking, isStepwise: true },
  trip: { effects: newTrips, undo: cancelTrip },
  move: { effects: movedReservations, undo: moveBack },
  plug_in: { effects: newSessions, undo: stopSession, mayCost: isBillable },
  start: { effects: newSessions }, // a stop would end the reservation too
  cancel: { effects: cancelled, refusal: movedMeanwhile },
  cancel_trip: { effects: cancelled },
  leave: { effects: cancelled },
};

/** Return what is known about a request's kind; for some kinds, nothing. */
export const kindOf = (entry) => KINDS[entry.kind] ?? {};

/** Return the id of the point or site that a request concerns. Ids of reservations and sessions begin with the point's. */
export const placeOf = ({ path, body }) =>
  body?.point_id ?? body?.site_id ?? body?.stops?.[0].point_id ?? path.match(/[a-z0-9-]+\.[a-z0-9-]+/)?.[0];

/** Return the id of the node that carries out a request. */
export const ownerOf = (entry) => placeOf(entry)?.split(".")[0];

const pointAtSite = (siteId) => points.all().find((point) => point.site_id === siteId);

/** Return a request in a few words: "Reservation · Farol · today 14:30 – 15:30". */
export function describeRequest(entry) {
  const id = placeOf(entry);
  const { site_id: siteId, start_ms: startMs, end_ms: endMs } = entry.body ?? {};
  const point = siteId ? pointAtSite(siteId) : points.get(id);
  return joinFacts([
    tOrNull(`request.${entry.kind}`) ?? t("request.change"),
    siteId ? point?.site_name : point?.name,
    startMs && endMs && windowText(startMs, endMs, zoneOf(point)),
  ]);
}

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

/** Whether cancelling a reservation is allowed, and certainly costs nothing. */
function isFreeToCancel(item) {
  const mayHaveFee = Boolean(item.tariff_id) && item.start_ms <= now() && !item.entry_id;
  return !mayHaveFee && now() <= (item.cancel_until_ms ?? Infinity);
}

function cancelBooking(item, { kind }) {
  const author = kind === "book_for" ? "?by=operator" : "";
  if (item.status === "WAITING") return { method: "DELETE", path: `/v1/waiting/${item.id}${author}` };
  return author || isFreeToCancel(item) ? { method: "DELETE", path: `/v1/reservations/${item.id}${author}` } : null;
}

async function newTrips(entry) {
  const trips = (await listed("trips", entry)).filter((trip) => isSince(entry, trip.created_ms));
  if (trips.some(({ status }) => status === "PENDING")) throw new Unreachable("a trip is not decided yet");
  const route = (stops) => stops.map((stop) => `${stop.point_id} ${stop.end_ms}`).join();
  return trips.filter(({ status, stops }) => status === "CONFIRMED" && route(stops) === route(entry.body.stops));
}

function cancelTrip({ id, stops }) {
  return stops.every(isFreeToCancel) ? { method: "DELETE", path: `/v1/trips/${id}` } : null;
}

async function movedReservations(entry) {
  const { before, body } = entry;
  const hasWindow = (item, window) => item.end_ms === window.end_ms && item.start_ms === window.start_ms;
  const wanted = { start_ms: body.start_ms ?? before.start_ms, end_ms: body.end_ms };
  return (await listed("reservations", entry, { active: true })).filter(
    (item) => [item.id, item.replaces].includes(before.id) && hasWindow(item, wanted) && !hasWindow(item, before),
  );
}

function moveBack(item, { before, body, path }) {
  const window = { start_ms: item.start_ms === before.start_ms ? undefined : before.start_ms, end_ms: before.end_ms };
  return { method: "PATCH", path: path.replace(before.id, item.id), body: { ...body, ...window } };
}

async function newSessions(entry) {
  const running = await listed("sessions", entry, { active: true });
  return running.filter((session) => session.point_id === placeOf(entry) && isSince(entry, session.started_ms));
}

/** A charge that has drawn energy for a while goes on: the driver may have started that charge in another way. */
function stopSession({ id, energy_wh: energyWh, started_ms: startedMs }) {
  const isUnused = energyWh === 0 || now() < startedMs + JUST_BEGUN_MS;
  return isUnused ? { method: "POST", path: `/v1/sessions/${id}/stop`, body: {} } : null;
}

function isBillable(session) {
  return session.energy_wh > 0 || Boolean(session.tariff_id);
}

async function cancelled({ path }) {
  const booking = await get(path.split("?")[0]);
  return booking.status === "CANCELED" && booking.reason !== "relocated" ? [booking] : [];
}

/** Nodes confirm the cancellation of a relocated reservation, although the reservation that replaces it stays. */
function movedMeanwhile({ reason }) {
  return reason === "relocated" ? new Problem(409, { type: "moved-meanwhile" }, null) : null;
}
