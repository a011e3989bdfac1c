// Store of the driver's reservations, waiting entries and charging sessions. They are read from the nodes, so that all
// of a driver's devices show the same. The browser stores only the ids of waiting entries, since nodes list no ended ones.

import { get, missingNodes, Problem } from "../core/api.js";
import { emitter } from "../core/emitter.js";
import { onEvent, onReconnect, watchDriver, watchPoints } from "../core/event_stream.js";
import { driver, onIdentity } from "../core/identity.js";
import { onMissingNode } from "../core/missing_nodes.js";
import { now } from "../core/server_time.js";
import { keepOwn, recallOwn } from "../core/user_data.js";

const OPEN_MAX = 500;
const PAST_MAX = 60;
const EXPIRED_SHOWN_MS = 7 * 86_400_000;
const DEBOUNCE_MS = 200; // one change often causes several events
const INTERVAL_PENDING_MS = 1_000; // while a trip is being decided
const INTERVAL_WAITING_MS = 15_000; // positions in line change without an event
const INTERVAL_MS = 60_000; // no event tells of a booking that was made through another node, or with a card
const PATHS = {
  reservations: "/v1/reservations",
  sessions: "/v1/sessions",
  waiting: "/v1/waiting",
};
const OPEN_LISTS = [
  ["reservations", { active: true, limit: OPEN_MAX }],
  ["sessions", { active: true, limit: OPEN_MAX }],
  ["waiting", { limit: OPEN_MAX }],
];
const PAST_LISTS = [
  ["reservations", { active: false, limit: PAST_MAX }],
  ["sessions", { active: false, limit: PAST_MAX }],
];
const ENDED = ["FULFILLED", "CANCELED", "NO_SHOW", "REJECTED", "COMPLETED", "INVALID", "BOOKED", "EXPIRED"];

const changed = emitter();
let store = emptyStore("");
let scheduled = null; // {atMs, timer} of the next read
let readMs = 0; // time of the last read

function emptyStore(driverId) {
  return { driverId, reservations: {}, sessions: {}, waiting: {}, missing: [], isRead: false };
}

/** Return the store, emptied if the driver has changed. Responses to requests of another driver's store are dropped. */
function currentStore() {
  if (store.driverId !== driver()) store = emptyStore(driver());
  return store;
}

/** Call `listener` when any booking has changed. */
export const onBookings = changed.subscribe;

/** Return the driver's bookings of a kind (`reservations`, `waiting` or `sessions`), newest first. */
export const bookings = (kind) => Object.values(currentStore()[kind]).sort((a, b) => startOf(b) - startOf(a));

const startOf = (item) => item.start_ms ?? item.started_ms ?? item.created_ms;

/** Return the nodes that did not answer, so that their bookings are missing. */
export const unavailableNodes = () => currentStore().missing;

/** Whether the store is known to have all of the driver's open bookings. */
export const areBookingsComplete = () => driver() === "" || (currentStore().isRead && store.missing.length === 0);

/** Whether a booking has ended. */
export const isOver = (item) => ENDED.includes(item.status);

/** Return the driver's entries that still wait. */
export const waitingEntries = () => bookings("waiting").filter((entry) => !isOver(entry));

/** Store a booking that a request has returned. */
export function storeBooking(kind, item) {
  currentStore();
  insert(kind, item);
  changed.emit();
}

function insert(kind, item) {
  if (item.driver_id !== store.driverId) return;
  const isOvertaken = item.version && item.version < store[kind][item.id]?.version; // read before a change, and came after it
  if (isOvertaken) return;
  store[kind][item.id] = item;
  if (kind !== "waiting") return;
  const hasJustExpired = item.status === "EXPIRED" && now() < item.ended_ms + EXPIRED_SHOWN_MS;
  const otherIds = recallOwn("waiting", []).filter((id) => id !== item.id);
  keepOwn("waiting", !isOver(item) || hasJustExpired ? [item.id, ...otherIds].slice(0, PAST_MAX) : otherIds);
}

/** Start to update the store by events. */
export function followBookings() {
  onEvent(({ type, subject, data: { data: news } }) => {
    const { reservations, sessions } = currentStore();
    const changes = [...(news?.reservations ?? []), ...(news?.sessions ?? [])].map(({ id }) => id);
    const ids = [subject, news?.reservation_id, news?.session_id, ...changes];
    const isKnown = ids.some((id) => id in reservations || id in sessions);
    const isAtKnownPoint = news?.truncated && openPoints().includes(subject); // the event names only some changes
    if (type === "bookings.changed" || isKnown || isAtKnownPoint) schedule(0);
    if (type === "reservation.reserved" && waitingEntries().length > 0) schedule(INTERVAL_PENDING_MS);
    readCompletedBills(news);
  });
  onBookings(() => {
    watchPoints("bookings", openPoints());
    const isPending = Object.values(store.reservations).some(({ status }) => status === "PENDING");
    schedule(isPending ? INTERVAL_PENDING_MS : INTERVAL_MS);
    if (waitingEntries().length > 0) schedule(INTERVAL_WAITING_MS);
  });
  addEventListener("focus", () => schedule(INTERVAL_PENDING_MS));
  onReconnect(readOpen);
  onMissingNode(() => {
    store.isRead = false;
    changed.emit();
    schedule(0);
  });
  watchDriver(driver());
  onIdentity(() => watchDriver(driver()));
  onIdentity(readOpen);
  document.addEventListener("visibilitychange", () => document.hidden || readOpen());
}

/** Return the points of the bookings that may still change. */
function openPoints() {
  const items = [store.reservations, store.sessions].flatMap(Object.values);
  return items.filter((item) => !isOver(item) || item.stop_pending).map((item) => item.point_id);
}

/** Read the ended sessions that an event changes: the charger's last reading, or its stop, came after their end. */
async function readCompletedBills(news) {
  const { sessions } = currentStore();
  const changes = (news?.sessions ?? [news ?? {}]).map((each) => [
    sessions[each.id ?? each.session_id],
    each.energy_wh,
  ]);
  const completed = changes.filter(
    ([item, energyWh]) =>
      item !== undefined &&
      isOver(item) &&
      energyWh !== undefined &&
      (item.stop_pending || energyWh !== item.energy_wh),
  );
  if (completed.length === 0) return;
  await Promise.allSettled(completed.map(([item]) => readOne("sessions", item)));
  changed.emit();
}

/** Read all bookings again. */
export async function refreshBookings() {
  await Promise.allSettled([readOpen(), readLists(PAST_LISTS)]);
  const endedIds = recallOwn("waiting", []).filter((id) => !(id in store.waiting));
  await Promise.allSettled(endedIds.map((id) => readOne("waiting", { id })));
  changed.emit();
}

/** Schedule a read of the open bookings, at least `intervalMs` after the last one. */
function schedule(intervalMs) {
  if (driver() === "" || document.hidden) return;
  const atMs = Math.max(Date.now() + DEBOUNCE_MS, readMs + intervalMs);
  if (scheduled !== null && scheduled.atMs <= atMs) return;
  clearTimeout(scheduled?.timer);
  scheduled = { atMs, timer: setTimeout(readOpen, atMs - Date.now()) };
}

/** Read the open bookings. Those that are no longer listed as open are read one by one, since they have ended. */
async function readOpen() {
  clearTimeout(scheduled?.timer);
  scheduled = null;
  readMs = Date.now();
  const before = currentStore();
  const listed = await readLists(OPEN_LISTS);
  if (store !== before) return;
  const hasEnded = (item) => !isOver(item) && !listed.has(item.id);
  const reads = Object.keys(PATHS).flatMap((kind) =>
    Object.values(store[kind])
      .filter(hasEnded)
      .map((item) => readOne(kind, item)),
  );
  await Promise.allSettled(reads);
  changed.emit();
}

/** Read lists of bookings into the store. Returns the ids. */
async function readLists(lists) {
  const before = store;
  const ids = new Set();
  if (before.driverId === "") return ids;
  const results = await Promise.allSettled(
    lists.map(async ([kind, more]) => [kind, await get(PATHS[kind], { driver_id: before.driverId, ...more })]),
  );
  if (store !== before) return ids;
  const pages = results.filter((result) => result.status === "fulfilled").map(({ value }) => value);
  for (const [kind, { items }] of pages) {
    for (const item of items) {
      insert(kind, item);
      ids.add(item.id);
    }
  }
  if (pages.length > 0) store.missing = [...new Set(pages.flatMap(([, page]) => missingNodes(page)))].sort();
  if (lists === OPEN_LISTS) store.isRead = pages.length === lists.length;
  changed.emit();
  return ids;
}

async function readOne(kind, item) {
  const before = store;
  try {
    const current = await get(`${PATHS[kind]}/${item.id}`);
    if (store === before) insert(kind, current);
  } catch (error) {
    if (!(error instanceof Problem) || error.status !== 404) throw error;
    delete before[kind][item.id];
  }
}
