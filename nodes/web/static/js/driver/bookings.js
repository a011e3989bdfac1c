// The driver's reservations, waiting entries and charging sessions in the store. They are read from the nodes, so that all
// of a driver's devices show the same. The browser stores only the ids of waiting entries, since nodes list no ended ones.

import { get, missingNodes } from "../core/api.js";
import { isOver } from "../core/booking_end.js";
import { onEvent, onReconnect, watchDriver, watchPoints } from "../core/event_stream.js";
import { driver, onIdentity } from "../core/identity.js";
import { onMissingNode } from "../core/missing_nodes.js";
import { onOutbox } from "../core/outbox.js";
import { now } from "../core/server_time.js";
import { redraw, store } from "../core/store.js";
import { keepOwn, recallOwn } from "../core/user_data.js";

const OPEN_MAX = 500;
const PAST_MAX = 60;
const EXPIRED_SHOWN_MS = 7 * 86_400_000;
const DEBOUNCE_MS = 200; // one change often causes several events
const INTERVAL_PENDING_MS = 1_000; // while a trip is being decided
const INTERVAL_WAITING_MS = 15_000; // positions in line change without an event
const INTERVAL_MS = 60_000; // no event tells of a booking that was made through another node, or with a card
const KINDS = ["reservations", "sessions", "waiting"];
const LISTS = {
  open: {
    reservations: { active: true, limit: OPEN_MAX },
    sessions: { active: true, limit: OPEN_MAX },
    waiting: { limit: OPEN_MAX },
  },
  past: {
    reservations: { active: false, limit: PAST_MAX },
    sessions: { active: false, limit: PAST_MAX },
  },
};
/** The kinds of requests whose response is a session, and those whose response is a reservation or a waiting entry. */
const SESSION_REQUESTS = ["plug_in", "start", "stop", "meter", "needs"];
const RESERVATION_REQUESTS = ["reserve", "move", "cancel", "leave"];

let scheduled = null; // {atMs, timer} of the next read
let readMs = 0; // time of the last read

/** Return the driver's part of the store, emptied if the driver has changed. A read fills the part for which it began. */
function own() {
  if (store.bookings?.driverId !== driver()) {
    const unread = () => ({ isComplete: false, missing: [] });
    store.bookings = {
      driverId: driver(),
      reservations: {},
      sessions: {},
      waiting: {},
      open: unread(),
      past: unread(),
    };
  }
  return store.bookings;
}

/** Return the driver's bookings of a kind (`reservations`, `waiting` or `sessions`), newest first. */
export const bookings = (kind) => Object.values(own()[kind]).sort((a, b) => startOf(b) - startOf(a));

const startOf = (item) => item.start_ms ?? item.started_ms ?? item.created_ms;

/** Return the stored version of a reservation or waiting entry that a response had; without one, the response's. */
export const asStored = (booking) => own().reservations[booking.id] ?? own().waiting[booking.id] ?? booking;

/** Return the nodes that did not answer, so that their bookings are missing. */
export const unavailableNodes = () => [...new Set([...own().open.missing, ...own().past.missing])].sort();

/** Whether the store is known to have all of the driver's `open` bookings, or the latest `past` ones. */
export const areBookingsComplete = (part = "open") => driver() === "" || own()[part].isComplete;

/** Return the driver's entries that still wait. */
export const waitingEntries = () => bookings("waiting").filter((entry) => !isOver(entry));

const versionOf = (item) => item?.version ?? item?.witness?.[1];

/** Store a booking of the driver's, unless a newer version is known: a response may be late, or a repeated one. */
function insert(kind, item) {
  if (item.driver_id !== driver() || versionOf(item) < versionOf(own()[kind][item.id])) return;
  own()[kind][item.id] = item;
  if (kind !== "waiting") return;
  const hasJustExpired = item.status === "EXPIRED" && now() < item.ended_ms + EXPIRED_SHOWN_MS;
  const otherIds = recallOwn("waiting", []).filter((id) => id !== item.id);
  keepOwn("waiting", !isOver(item) || hasJustExpired ? [item.id, ...otherIds].slice(0, PAST_MAX) : otherIds);
}

/** Draw the page with the changed bookings, and go on following them. */
function announce() {
  redraw();
  watchPoints("bookings", openPoints());
  const isPending = bookings("reservations").some(({ status }) => status === "PENDING");
  schedule(isPending ? INTERVAL_PENDING_MS : INTERVAL_MS);
  if (waitingEntries().length > 0) schedule(INTERVAL_WAITING_MS);
}

/** Start to update the store by events, and by the responses to the driver's requests. */
export function followBookings() {
  onEvent(handleEvent);
  onOutbox(takeAnswer);
  addEventListener("focus", () => schedule(INTERVAL_PENDING_MS));
  onReconnect(readOpen);
  onMissingNode(() => {
    own().open.isComplete = false;
    announce();
    schedule(0);
  });
  watchDriver(driver());
  onIdentity(() => watchDriver(driver()));
  onIdentity(readOpen);
  document.addEventListener("visibilitychange", () => document.hidden || readOpen());
}

function handleEvent({ type, subject, data: { data: news } }) {
  const { reservations, sessions } = own();
  const changes = [...(news?.reservations ?? []), ...(news?.sessions ?? [])].map(({ id }) => id);
  const ids = [subject, news?.reservation_id, news?.session_id, ...changes];
  const isKnown = ids.some((id) => id in reservations || id in sessions);
  const isAtKnownPoint = news?.truncated && openPoints().includes(subject); // the event names only some changes
  if (type === "bookings.changed" || isKnown || isAtKnownPoint) schedule(0);
  if (type === "reservation.reserved" && waitingEntries().length > 0) schedule(INTERVAL_PENDING_MS);
  for (const change of news?.sessions ?? [news ?? {}]) readIfCompleted(change);
}

/** Store the booking with which a node has answered a request. The other bookings that it has changed are read soon. */
function takeAnswer({ kind, state, answer, before }) {
  if (state !== "done") return;
  if (SESSION_REQUESTS.includes(kind)) insert("sessions", answer);
  if (RESERVATION_REQUESTS.includes(kind)) insert("position" in answer ? "waiting" : "reservations", answer);
  if (kind === "move" && before && answer.id !== before.id)
    insert("reservations", { ...before, status: "CANCELED", reason: "relocated" });
  announce();
  schedule(0);
}

/** Return the points of the bookings that may still change. */
function openPoints() {
  const items = [...bookings("reservations"), ...bookings("sessions")];
  return items.filter((item) => !isOver(item) || item.stop_pending).map((item) => item.point_id);
}

/** Read an ended session that an event changes: the charger's last reading, or its stop, came after the end. */
function readIfCompleted({ id, session_id: sessionId, energy_wh: energyWh }) {
  const session = own().sessions[id ?? sessionId];
  if (session === undefined || !isOver(session) || energyWh === undefined) return;
  if (session.stop_pending || energyWh !== session.energy_wh) readOne("sessions", session.id).then(announce);
}

/** Read all bookings again. */
export async function refreshBookings() {
  await Promise.all([readOpen(), readLists("past")]);
  const endedIds = recallOwn("waiting", []).filter((id) => !(id in own().waiting));
  await Promise.all(endedIds.map((id) => readOne("waiting", id)));
  announce();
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
  const stored = own();
  const listedIds = await readLists("open");
  if (stored !== own()) return;
  const hasEnded = (item) => !isOver(item) && !listedIds.has(item.id);
  const reads = KINDS.flatMap((kind) =>
    bookings(kind)
      .filter(hasEnded)
      .map(({ id }) => readOne(kind, id)),
  );
  const hasNodeReturned = stored.past.missing.some((node) => !stored.open.missing.includes(node));
  await Promise.all([...reads, hasNodeReturned && readLists("past")]);
  announce();
}

/** Read the lists of the `open` or the `past` bookings into the store. Resolves to the ids. */
async function readLists(part) {
  const stored = own();
  if (stored.driverId === "") return new Set();
  async function readList([kind, filter]) {
    const page = await get(`/v1/${kind}`, { driver_id: stored.driverId, ...filter }).catch(() => null);
    return page && { kind, ...page };
  }
  const results = await Promise.all(Object.entries(LISTS[part]).map(readList));
  const pages = results.filter((page) => page !== null);
  for (const { kind, items } of pages) for (const item of items) insert(kind, item);
  if (pages.length > 0) stored[part].missing = pages.flatMap(missingNodes);
  stored[part].isComplete = pages.length === results.length && stored[part].missing.length === 0;
  announce();
  return new Set(pages.flatMap(({ items }) => items.map(({ id }) => id)));
}

/** Read one booking into the store. After a failure, the stored version stays. */
async function readOne(kind, id) {
  try {
    insert(kind, await get(`/v1/${kind}/${id}`));
  } catch (error) {
    if (error.status === 404) delete own()[kind][id];
  }
}
