// Requests that change something, until their final response. Each has an idempotency key and is stored in the
// browser, so that it can be repeated after a failure or a reload and still takes effect only once.
//
// A request is open while its state is `sending`, `waiting` or `deciding`, and ends as `done` or `refused`. A request that
// is `withdrawn` is never sent again, and stays stored until `undo.js` has found its last state.
//
// All tabs store their requests in one list. A visible tab also continues the other tabs' slow requests, so the tabs tell
// each other what they learn about a request.

import { call, Problem, retryAfterMs, Unreachable } from "./api.js";
import { backoff, pause } from "./backoff.js";
import { onConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { kindOf, ownerOf } from "./request_kinds.js";
import { now } from "./server_time.js";
import { undoRequest } from "./undo.js";
import { isCurrent, keepOwn, recallOwn } from "./user_data.js";

const ENTRIES_MAX = 20;
const KEY_VALID_MS = 23 * 3_600_000; // nodes store keys for 24 hours
const START_VALID_MS = 30_000; // later the driver may have left the point
const SHARE_AFTER_MS = 1_000; // most requests are answered sooner

const STORED = "outbox";
const STORED_MEMBERS = [
  "key",
  "kind",
  "method",
  "path",
  "body",
  "before",
  "startsNow",
  "madeMs",
  "state",
  "hasExpired",
  "undoneAs",
];

const entries = new Map();
const unreportedEntries = new Set(); // no view has shown their results
const changed = emitter();
const otherTabs = new BroadcastChannel("requests");
let checkUser = async () => {};

/** Set the check that precedes each repetition of a request: the browser may have signed in as somebody else meanwhile. */
export function beforeRepeating(check) {
  checkUser = check;
}

/** Whether the user has open requests, in this tab or in another. */
export const hasOpenRequests = () => entries.size > 0 || storedRequests().length > 0;

/**
 * Call `listener` with an entry whenever it changes: `{key, kind, method, path, body, state, tries, answer,
 * problem}`.
 */
export const onOutbox = changed.subscribe;

/** Whether a request is still being sent. */
export const isOpen = (entry) => ["sending", "waiting", "deciding"].includes(entry.state);

/** Return the entries that are open or withdrawn. */
export const unsettledRequests = () => [...entries.values()];

/** Return the open entries, of one kind or of all. */
export const openRequests = (kind) =>
  unsettledRequests().filter((entry) => isOpen(entry) && (kind === undefined || entry.kind === kind));

/** Return the entries of a kind whose result a view has to show: open ones, and those that were answered without a view. */
export const unreported = (kind) =>
  [...new Set([...unreportedEntries, ...openRequests()])].filter((entry) => entry.kind === kind);

/** Mark an entry's result as shown. Returns whether it was not shown before. */
export const markReported = (entry) => unreportedEntries.delete(entry);

/** Note that an entry's view was gone when the response came. */
export const markUnreported = (entry) => unreportedEntries.add(entry);

/**
 * Send a request until its response is final, or until it is withdrawn. Returns the entry: `entry.finished` resolves when
 * it is no longer open, and `entry.settled` when its state is final. `before`: the reservation that a move changes.
 * `startsNow`: the request is for the present moment, and expires.
 */
export function submit({ kind, method, path, body = undefined, before = undefined, startsNow = false }) {
  const key = crypto.randomUUID?.() ?? fallbackKey();
  const entry = enqueue({ key, kind, method, path, body, before, startsNow, madeMs: now(), mayHaveArrived: false });
  setTimeout(() => entries.has(key) && tellOtherTabs(entry), SHARE_AFTER_MS);
  return entry;
}

/** Continue the requests of earlier page loads and of other tabs, now and from now on. */
export function resumeRequests() {
  resumeStored();
  onConnection(({ state }) => {
    if (state === "live") for (const entry of openRequests()) entry.waiting?.wake();
  });
  document.addEventListener("visibilitychange", () => document.hidden || resumeStored());
  otherTabs.onmessage = ({ data }) => hearOtherTab(data);
}

function resumeStored() {
  for (const stored of storedRequests()) {
    if (entries.has(stored.key)) continue;
    const entry = enqueue({ ...stored, mayHaveArrived: true });
    if (isOpen(entry)) markUnreported(entry);
    tellOtherTabs(entry, { isShared: true });
  }
}

/**
 * Tell the other tabs of a request. `news` may have `isWithdrawn`, `isShared` if this tab sends the request too,
 * `undoneAs` once an effect is being undone, and `lastState` when the check of a withdrawn request has ended.
 */
function tellOtherTabs({ key }, news = {}) {
  otherTabs.postMessage({ key, ...news });
}

function hearOtherTab({ key, isWithdrawn, ...news }) {
  if (!entries.has(key) && !document.hidden) resumeStored();
  const entry = entries.get(key);
  if (entry === undefined) return;
  Object.assign(entry, news);
  if (isWithdrawn) withdraw(entry);
}

/** Stop sending an open request, and undo it if it has taken effect. */
export function withdraw(entry) {
  if (!isOpen(entry)) return;
  markReported(entry);
  update(entry, "withdrawn");
  tellOtherTabs(entry, { isWithdrawn: true });
  entry.waiting?.wake();
}

function enqueue(entry) {
  const state = entry.state === "withdrawn" ? "withdrawn" : "sending";
  Object.assign(entry, { tries: 0, answer: null, problem: null, waiting: null });
  entry.finished = new Promise((resolve) => (entry.resolve = resolve));
  const earlier = unsettledRequests().filter((other) => !isOpen(other) && ownerOf(other) === ownerOf(entry));
  entries.set(entry.key, entry);
  update(entry, state);
  entry.settled = run(entry, earlier);
  openRequests().slice(0, -ENTRIES_MAX).forEach(withdraw);
  if (entry.startsNow) setTimeout(() => expire(entry), entry.madeMs + START_VALID_MS - now());
  return entry;
}

function expire(entry) {
  entry.hasExpired ||= isOpen(entry);
  withdraw(entry);
}

/** Take a request to its last state. `earlier`: withdrawn requests, whose undoing could mistake its effect for theirs. */
async function run(entry, earlier) {
  await Promise.race([Promise.all(earlier.map(({ settled }) => settled)), entry.finished]);
  const waits = backoff(600, 20_000);
  while (isOpen(entry) && isCurrent()) {
    const pauseMs = await attempt(entry, waits);
    if (!isOpen(entry)) break;
    entry.waiting = pause(pauseMs);
    await entry.waiting.done;
  }
  if (entry.state === "withdrawn") await settleWithdrawn(entry);
}

/** Undo a withdrawn request. Once another tab has done so, this tab stops: the user may have booked the same again. */
async function settleWithdrawn(entry) {
  async function mayGoOn() {
    if (entry.lastState || now() - entry.madeMs > KEY_VALID_MS) return false;
    await checkUser();
    return isCurrent();
  }
  function mayUndo(undoneAs) {
    if (entry.lastState) return false;
    entry.undoneAs = undoneAs;
    store(entry);
    tellOtherTabs(entry, { undoneAs });
    return true;
  }
  const state = entry.mayHaveArrived || entry.isShared ? await undoRequest(entry, { mayGoOn, mayUndo }) : "dropped";
  update(entry, entry.lastState ?? state);
  tellOtherTabs(entry, { lastState: entry.state });
}

/** Send a request once. Resolves to the pause before the next attempt. */
async function attempt(entry, waits) {
  const updateIfOpen = (state, more) => isOpen(entry) && update(entry, state, more);
  const { mayHaveArrived } = entry;
  try {
    update(entry, entry.state === "deciding" ? "deciding" : "sending", { tries: entry.tries + 1 });
    if (entry.tries > 1 || mayHaveArrived) await checkUser(); // the first try of a resumed request is a repetition too
    if (entry.startsNow && now() >= entry.madeMs + START_VALID_MS) expire(entry); // timers stop while a phone sleeps
    if (!isCurrent() || !isOpen(entry)) return 0;
    entry.mayHaveArrived = true;
    const options = { body: entry.body, key: entry.key, mayRepeat: () => isOpen(entry) };
    const { status, data, headers } = await call(entry.method, entry.path, options);
    const refusal = kindOf(entry).refusal?.(data);
    if (refusal) throw refusal;
    entry.answer = data;
    const isUndecided = status === 202 && data?.status !== "WAITING"; // a place in line is final
    updateIfOpen(isUndecided ? "deciding" : "done");
    return retryAfterMs(headers) ?? 1000;
  } catch (error) {
    if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
    const hadNoEffect = error instanceof Problem && error.body.outcome === "none" && !kindOf(entry).isStepwise;
    if (hadNoEffect) entry.mayHaveArrived = mayHaveArrived;
    const isFinal = error instanceof Problem && !error.isPassing;
    const pauseMs = Math.max(waits.next(), error.retryAfterMs ?? 0);
    updateIfOpen(isFinal ? "refused" : "waiting", { problem: error, retryAtMs: Date.now() + pauseMs });
    return pauseMs;
  }
}

function update(entry, state, more = {}) {
  const wasOpen = isOpen(entry);
  Object.assign(entry, { state }, more);
  if (!isOpen(entry) && state !== "withdrawn") entries.delete(entry.key);
  if (!wasOpen || !isOpen(entry)) store(entry);
  if (!isOpen(entry)) entry.resolve(entry);
  changed.emit(entry);
}

const storedRequests = () => recallOwn(STORED, []).filter(({ madeMs }) => now() - madeMs <= KEY_VALID_MS);

/** Store an unsettled entry, or delete a settled one. The entries of other tabs stay. */
function store(entry) {
  const stored = new Map(storedRequests().map((each) => [each.key, each]));
  if (entries.has(entry.key))
    stored.set(entry.key, Object.fromEntries(STORED_MEMBERS.map((name) => [name, entry[name]])));
  else stored.delete(entry.key);
  keepOwn(STORED, [...stored.values()]);
}

/** `crypto.randomUUID` exists only in secure contexts: HTTPS and localhost. */
function fallbackKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
