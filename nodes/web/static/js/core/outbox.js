// Requests that change something. The page sends such a request only for a press, and repeats the request, with its
// idempotency key, only in that tab, while the user can see it, and for at most 30 seconds.
//
// A request is open while its state is `sending`, `waiting` or `deciding`. If it is stopped while an attempt may have
// arrived, it becomes `unconfirmed`, and the page settles it: the request is sent with a mark by which it can't take effect,
// and the node answers with the outcome of the earlier attempts, or rules out that they ever take effect.
//
// A request ends as `done`, as `refused`, as `unsent` if it has had no effect, or as `unknown` if no node can tell.
//
// The browser stores a request from its press until its response, or else until the user has closed the notice of its
// outcome. Every tab settles the stored requests that no tab sends any more.

import { call, install, isUnknowable, Problem, retryAfterMs, Unreachable } from "./api.js";
import { backoff, pause } from "./backoff.js";
import { onConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { kindOf } from "./request_kinds.js";
import { now } from "./server_time.js";
import { isCurrent, keepOwn, recallOwn } from "./user_data.js";

const REPEAT_MS = 30_000; // later the user may have left the point, or have booked elsewhere
const HIDDEN_MS = 86_400_000; // how long a request is settled after its notice was closed
const STORED = "outbox";
const OPEN = ["sending", "waiting", "deciding"];

const entries = new Map(); // by key: this tab's open requests, and the stored requests that this tab has settled or settles
const changed = emitter();
let lastStored = []; // stands in for a storage that the browser blocks
let checkUser = async () => {};

/** Set the check that precedes each repetition of a request: the browser may have signed in as somebody else meanwhile. */
export function beforeRepeating(check) {
  checkUser = check;
}

/**
 * Call `listener` with an entry whenever it changes: `{key, kind, method, path, body, state, tries, answer, problem,
 * isLate}`. `isLate`: the request had been stopped before its outcome was known.
 */
export const onOutbox = changed.subscribe;

/** Whether a request is still being sent. */
export const isOpen = (entry) => OPEN.includes(entry?.state);

const lacksOutcome = (entry) => isOpen(entry) || entry.state === "unconfirmed";

/** Whether the user has requests without an outcome, in this tab or in another. */
export const hasOpenRequests = () =>
  storedRequests().some(({ key, isHidden }) => !isHidden && (!entries.has(key) || lacksOutcome(entries.get(key))));

/** Return this tab's open entries. */
export const openRequests = () => [...entries.values()].filter(isOpen);

/** Return the entries that were stopped, and whose notices the user hasn't closed. An outcome opens a notice again. */
export function stoppedRequests() {
  const isShown = ({ isHidden }, entry) => entry?.isLate && !(isHidden && lacksOutcome(entry));
  return storedRequests()
    .filter((request) => isShown(request, entries.get(request.key)))
    .map(({ key }) => entries.get(key));
}

/**
 * Send a request for a press, until its response is final or it is stopped. Returns the entry, whose promise `finished`
 * resolves when it is no longer open. `before`: the booking that the request changes, as the user saw it. `pressedMs`: the
 * time of the press by the browser's clock, if other requests have come in between.
 */
export function submit({ kind, method, path, body = undefined, before = undefined, pressedMs = Date.now() }) {
  const request = { kind, method, path, body, before };
  const running = openRequests().find((other) => isSame(other, request));
  if (running !== undefined) return running;
  const earlier = storedRequests().find((other) => isSame(other, request) && needsSameKey(other));
  const entry = newEntry({
    ...request,
    key: earlier?.key ?? newKey(),
    madeMs: earlier?.madeMs ?? now(),
    untilMs: pressedMs + REPEAT_MS,
    mayHaveArrived: earlier !== undefined,
    state: "sending",
  });
  store(entry);
  setTimeout(() => stop(entry), entry.untilMs - Date.now());
  run(entry);
  return entry;
}

function newEntry(values) {
  const entry = { tries: 0, answer: null, problem: null, isLate: false, ...values };
  entry.finished = new Promise((resolve) => (entry.resolve = resolve));
  entries.set(entry.key, entry);
  return entry;
}

const isSame = (a, b) =>
  a.method === b.method && a.path === b.path && JSON.stringify(a.body) === JSON.stringify(b.body);

/** Whether a new press has to reuse a stored request's key, so that the request takes effect only once. */
const needsSameKey = ({ key }) => !["done", "refused", "unsent"].includes(entries.get(key)?.state);

/** Begin to settle the stored requests that no tab sends any more, and forget those that another tab has closed or sends. */
export function settleStored() {
  const stopped = storedRequests().filter(({ untilMs }) => untilMs <= Date.now());
  for (const [key, entry] of entries) if (entry.isLate && !stopped.some(hasKey(key))) entries.delete(key);
  for (const request of stopped.filter(({ key }) => !entries.has(key))) {
    const state = request.kind === "other" ? "unknown" : "unconfirmed";
    run(newEntry({ ...request, state, mayHaveArrived: true, isLate: true }));
  }
}

const hasKey = (key) => (request) => request.key === key;

/** Stop repeating a request. If an attempt may have arrived, the request is settled. */
export function stop(entry) {
  if (!isOpen(entry)) return;
  entry.isLate = entry.mayHaveArrived;
  entry.untilMs = 0;
  store(entry);
  advance(entry, entry.mayHaveArrived ? "unconfirmed" : "unsent");
  entry.waiting?.wake();
}

/** Stop repeating all of this tab's requests. */
export function stopRequests() {
  openRequests().forEach(stop);
}

function dismiss({ key }) {
  entries.delete(key);
  keepRequests(storedRequests().filter((other) => other.key !== key));
}

/** Close a stopped request's notice. A request without an outcome is still settled. */
export function closeNotice(entry) {
  if (!lacksOutcome(entry)) dismiss(entry);
  else keepRequests(storedRequests().map((other) => (other.key === entry.key ? { ...other, isHidden: true } : other)));
}

/** Stop and delete all requests, because the page goes on for another user. */
export function forgetRequests() {
  stopRequests();
  entries.clear();
  keepRequests([]);
}

/** Whether an attempt that can take effect may begin. The clock decides, because timers stop while a phone sleeps. */
function maySend(entry) {
  if (Date.now() >= entry.untilMs || document.hidden) stop(entry);
  return isOpen(entry) && isCurrent();
}

/** Whether this tab still has to learn an entry's outcome. A new press, or another tab, may have taken the key over. */
const isFollowed = (entry) => entries.get(entry.key) === entry && lacksOutcome(entry) && isCurrent();

/** Repeat a request while it is open, and settle it afterwards, until its outcome is known. */
async function run(entry) {
  const waits = backoff(600, 5_000);
  while (isFollowed(entry)) {
    const wasOpen = isOpen(entry);
    const pauseMs = await attempt(entry, waits);
    entry.waiting = pause(wasOpen === isOpen(entry) ? pauseMs : 0);
    await entry.waiting.done;
  }
}

/** Send a request once. Resolves to the pause before the next attempt. */
async function attempt(entry, waits) {
  const isRepetition = entry.mayHaveArrived;
  const kind = kindOf(entry);
  try {
    entry.tries += 1;
    if (entry.state === "waiting") advance(entry, "sending");
    if (entry.tries > 1) await checkUser();
    const options = maySend(entry) ? { mayRepeat: () => maySend(entry) } : { headers: settlingHeaders(entry) };
    if (!isFollowed(entry)) return 0;
    entry.mayHaveArrived = true;
    const response = await call(entry.method, entry.path, { body: entry.body, key: entry.key, ...options });
    const isUndecided = kind.isUndecided?.(response, isRepetition);
    // A node answers a repetition with its first response, although the booking may have changed since.
    const mayBeOutdated = (isRepetition || kind.isSecondHand) && !isUndecided && kind.readAgain;
    entry.answer = mayBeOutdated ? await kind.readAgain(response.data) : response.data;
    if (!isUndecided) advance(entry, "done");
    else if (isOpen(entry)) advance(entry, "deciding");
    return retryAfterMs(response.headers) ?? waits.next();
  } catch (error) {
    if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
    if (isAbandoned(error) && isOpen(entry)) return renewKey(entry);
    const pauseMs = Math.max(waits.next(), error.retryAfterMs ?? 0);
    entry.problem = error;
    entry.retryAtMs = Date.now() + pauseMs;
    const hadNoEffect = error instanceof Problem && error.body.outcome === "none" && !kind.isStepwise;
    if (hadNoEffect) entry.mayHaveArrived = isRepetition;
    advance(entry, finalState(error, isRepetition) ?? stateWithoutOutcome(entry));
    return pauseMs;
  }
}

const isAbandoned = (error) => error.kind === "request-abandoned";

/** Return the headers by which a request only asks for the outcome of its earlier attempts. */
function settlingHeaders({ madeMs }) {
  const ageS = Math.max(0, Math.ceil((now() - madeMs) / 1000));
  return { "If-Match": '"never"', "Recarga-Age-S": String(ageS) };
}

/** Go on under a new key, because the key that a press has reused is settled without an effect. Returns no pause. */
function renewKey(entry) {
  if (entries.get(entry.key) !== entry) return 0;
  dismiss(entry);
  Object.assign(entry, { key: newKey(), madeMs: now(), mayHaveArrived: false });
  entries.set(entry.key, entry);
  store(entry);
  return 0;
}

/** Return the state in which an error ends a request, or null. `isRepetition`: an earlier attempt may have arrived. */
function finalState(error, isRepetition) {
  if (!(error instanceof Problem)) return null;
  if (isAbandoned(error)) return "unsent";
  if (isRepetition && error.status === 401) return null; // the user signs in again
  if (isRepetition && isUnknowable(error)) return "unknown";
  const isAbortedTrip = "trip_id" in error.body && "stop" in error.body; // a repetition would begin another trip
  return !error.isPassing || isAbortedTrip ? "refused" : null;
}

function stateWithoutOutcome(entry) {
  if (isOpen(entry)) return "waiting";
  return entry.mayHaveArrived ? "unconfirmed" : "unsent";
}

function advance(entry, state) {
  if (entries.get(entry.key) !== entry) return;
  entry.state = state;
  entry.isLate ||= state === "unknown";
  if (state === "unknown") store({ ...entry, untilMs: 0 });
  if (!isOpen(entry)) entry.resolve(entry);
  if (!isOpen(entry) && !entry.isLate) dismiss(entry);
  changed.emit(entry);
}

const storedRequests = () =>
  recallOwn(STORED, lastStored).filter(({ isHidden, madeMs }) => !isHidden || now() < madeMs + HIDDEN_MS);

function keepRequests(requests) {
  lastStored = requests;
  keepOwn(STORED, requests);
}

/** Store a request in place of an earlier one that asked for the same. */
function store({ key, kind, method, path, body = undefined, madeMs, untilMs, page = undefined }) {
  const request = { key, kind, method, path, body, madeMs, untilMs, page };
  keepRequests([...storedRequests().filter((other) => !isSame(other, request)), request]);
}

/** Return an idempotency key. `crypto.randomUUID` exists only in secure contexts: HTTPS and localhost. */
function newKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

// Operators' other changes have no key, and are never repeated. Their notice names the page, and their body is not stored,
// because it may hold a password. The notice ends when the operator has made the same change again.
const unconfirmedChanges = new Map(); // their keys, by request
install({
  onUnconfirmed(request) {
    const key = newKey();
    const page = document.title.replace(/ · Recarga$/, "");
    unconfirmedChanges.set(JSON.stringify(request), key);
    store({ key, kind: "other", method: request.method, path: request.path, madeMs: now(), untilMs: 0, page });
  },
  onConfirmed: (request) => dismiss({ key: unconfirmedChanges.get(JSON.stringify(request)) }),
});
addEventListener("pagehide", stopRequests);
document.addEventListener("visibilitychange", () => document.hidden && stopRequests());
onConnection(({ state }) => {
  if (state === "live") for (const entry of entries.values()) entry.waiting?.wake();
});
