// Requests that change something. The page sends such a request only for a press, and repeats the request, with its
// idempotency key, only in that tab, while the user can see it, and for at most 30 seconds.
//
// A request is open while its state is `sending`, `waiting` or `deciding`. It ends as `done` or `refused`. If it is
// stopped before, it ends as `unsent` if no attempt can have had an effect, and otherwise as `unconfirmed`.
//
// The browser stores a request from its press until its outcome is known or the user dismisses it. A stored request is
// only shown, and never sent. A booking or a charge may still appear after its notice was closed, so such a request stays
// hidden in the storage for a day.

import { call, install, Problem, retryAfterMs, Unreachable } from "./api.js";
import { backoff, pause } from "./backoff.js";
import { onConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { callIfUnchanged } from "./if_unchanged.js";
import { kindOf, subjectOf } from "./request_kinds.js";
import { now } from "./server_time.js";
import { isCurrent, keepOwn, recallOwn } from "./user_data.js";

const REPEAT_MS = 30_000; // later the user may have left the point, or have booked elsewhere
const WATCH_MS = 86_400_000;
const STORED = "outbox";

const open = new Set();
const changed = emitter();
let lastStored = []; // stands in for a storage that the browser blocks
let checkUser = async () => {};

/** What nodes have last listed as the effects of unconfirmed requests, by key. */
export const foundEffects = new Map();

/** Whether a node has listed an effect of an unconfirmed request. */
export const hasTakenEffect = ({ key }) => foundEffects.get(key)?.length > 0;

/** Set the check that precedes each repetition of a request: the browser may have signed in as somebody else meanwhile. */
export function beforeRepeating(check) {
  checkUser = check;
}

/** Whether the user has requests without a response, in this tab or in another. */
export const hasOpenRequests = () => storedRequests().some(({ isHidden }) => !isHidden);

/**
 * Call `listener` with an entry whenever it changes: `{key, kind, method, path, body, state, tries, answer, problem,
 * isLate}`. `isLate`: the response came after the request had been stopped.
 */
export const onOutbox = changed.subscribe;

/** Whether a request is still being sent. */
export const isOpen = (entry) => open.has(entry);

/** Return this tab's open entries, of one kind or of all. */
export const openRequests = (kind) => [...open].filter((entry) => kind === undefined || entry.kind === kind);

/** Return the stored requests that no tab sends any more. */
export const unconfirmedRequests = () =>
  storedRequests().filter(({ untilMs = 0, key }) => untilMs <= Date.now() && ![...open].some(hasKey(key)));

/**
 * Send a request for a press, until its response is final or it is stopped. Returns the entry, whose promise `finished`
 * resolves when it is no longer open. `before`: the booking that the request changes, as the user saw it. `pressedMs`: the
 * time of the press by the browser's clock, if other requests have come in between.
 */
export function submit({ kind, method, path, body = undefined, before = undefined, pressedMs = Date.now() }) {
  const request = { kind, method, path, body, before };
  const running = [...open].find((other) => isSame(other, request));
  if (running !== undefined) return running;
  const earlier = storedRequests().find((other) => isSame(other, request) && needsSameKey(other));
  const entry = {
    ...request,
    key: earlier?.key ?? newKey(),
    madeMs: earlier?.madeMs ?? now(),
    untilMs: pressedMs + REPEAT_MS,
    mayHaveArrived: earlier !== undefined,
    state: "sending",
    tries: 0,
    answer: null,
    problem: null,
    resolve: null,
    finished: null,
  };
  entry.finished = new Promise((resolve) => (entry.resolve = resolve));
  foundEffects.delete(entry.key);
  open.add(entry);
  store(entry);
  setTimeout(() => stop(entry), entry.untilMs - Date.now());
  run(entry);
  return entry;
}

const hasKey = (key) => (request) => request.key === key;

const versionOf = ({ before }) => String(before?.witness);

const isSame = (a, b) =>
  a.method === b.method &&
  a.path === b.path &&
  versionOf(a) === versionOf(b) &&
  JSON.stringify(a.body) === JSON.stringify(b.body);

/**
 * Whether a new press has to reuse an unconfirmed request's key, so that the request takes effect only once. Nodes answer
 * a known key with their first response, which is wrong if the effect has been reverted since.
 */
const needsSameKey = (request) => !kindOf(request).isIdempotent && foundEffects.get(request.key)?.length !== 0;

/** Stop repeating a request. An attempt that is under way still delivers its response. */
export function stop(entry) {
  if (isOpen(entry)) finish(entry, entry.mayHaveArrived ? "unconfirmed" : "unsent");
}

/** Stop repeating all of this tab's requests. */
export function stopRequests() {
  for (const entry of open) stop(entry);
}

/** Delete a stored request. */
export function dismiss({ key }) {
  keepRequests(storedRequests().filter((other) => other.key !== key));
}

/** Close a stored request's notice. If a booking or a charge may still appear, the request is only hidden. */
export function closeNotice(request) {
  if (subjectOf(request) === "change" || hasTakenEffect(request)) dismiss(request);
  else
    keepRequests(storedRequests().map((other) => (other.key === request.key ? { ...other, isHidden: true } : other)));
}

/** Stop and delete all requests, because the page goes on for another user. */
export function forgetRequests() {
  stopRequests();
  keepRequests([]);
}

/** Whether an attempt may begin. The clock decides, because timers stop while a phone sleeps. */
function maySend(entry) {
  if (Date.now() >= entry.untilMs || document.hidden) stop(entry);
  return isOpen(entry) && isCurrent();
}

async function run(entry) {
  const waits = backoff(600, 5_000);
  while (maySend(entry)) {
    entry.waiting = pause(await attempt(entry, waits));
    await entry.waiting.done;
  }
}

/** Send a request once. Resolves to the pause before the next attempt. */
async function attempt(entry, waits) {
  const { mayHaveArrived } = entry;
  const kind = kindOf(entry);
  try {
    entry.tries += 1;
    advance(entry, entry.state === "deciding" ? "deciding" : "sending");
    if (entry.tries > 1) await checkUser();
    if (!maySend(entry)) return 0;
    entry.mayHaveArrived = true;
    const options = { body: entry.body, key: entry.key, mayRepeat: () => maySend(entry) };
    const { status, data, headers } = await (entry.before
      ? callIfUnchanged(entry.before, entry.method, entry.path, options)
      : call(entry.method, entry.path, options));
    const refusal = kind.refusal?.(data);
    if (refusal) throw refusal;
    const isUndecided = status === 202 && data?.status !== "WAITING" && !kind.finishesAlone; // a place in line is final
    // A node answers a repetition with its first response, although the booking may have changed since.
    const mayBeOutdated = mayHaveArrived && !isUndecided && kind.readAgain;
    entry.answer = mayBeOutdated ? await kind.readAgain(data) : data;
    if (isUndecided) advance(entry, "deciding");
    else finish(entry, "done");
    return retryAfterMs(headers) ?? 1000;
  } catch (error) {
    if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
    const pauseMs = Math.max(waits.next(), error.retryAfterMs ?? 0);
    entry.problem = error;
    entry.retryAtMs = Date.now() + pauseMs;
    const hadNoEffect = error instanceof Problem && error.body.outcome === "none" && !kind.isStepwise;
    if (hadNoEffect) entry.mayHaveArrived = mayHaveArrived;
    if (isRefusal(error, mayHaveArrived)) finish(entry, "refused");
    else if (isOpen(entry)) advance(entry, "waiting");
    else if (entry.state === "unconfirmed" && !entry.mayHaveArrived) finish(entry, "unsent");
    return pauseMs;
  }
}

/** Whether an error is a request's final response. `isRepetition`: an earlier attempt may have arrived. */
function isRefusal(error, isRepetition) {
  if (!(error instanceof Problem)) return false;
  if (error.status === 401) return !isRepetition; // says nothing about the earlier attempt
  const isAbortedTrip = "trip_id" in error.body && "stop" in error.body; // a repetition would begin another trip
  return !error.isPassing || isAbortedTrip;
}

/** Give an entry another open state, unless the entry has been stopped. */
function advance(entry, state) {
  if (!isOpen(entry)) return;
  entry.state = state;
  changed.emit(entry);
}

function finish(entry, state) {
  entry.isLate = !open.delete(entry);
  entry.state = state;
  entry.untilMs = 0;
  if (state === "unconfirmed") store(entry);
  else if (![...open].some(hasKey(entry.key))) dismiss(entry); // else a new press has taken the key over
  entry.resolve(entry);
  changed.emit(entry);
}

const storedRequests = () =>
  recallOwn(STORED, lastStored).filter(({ isHidden, madeMs }) => !isHidden || now() < madeMs + WATCH_MS);

function keepRequests(requests) {
  lastStored = requests;
  keepOwn(STORED, requests);
}

/** Store a request in place of an earlier one that asked for the same. */
function store({ key, kind, method, path, body = undefined, before = undefined, madeMs, untilMs, page = undefined }) {
  const request = { key, kind, method, path, body, before, madeMs, untilMs, page };
  keepRequests([...storedRequests().filter((other) => !isSame(other, request)), request]);
}

/** Return an idempotency key. `crypto.randomUUID` exists only in secure contexts: HTTPS and localhost. */
function newKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

// Operators' other changes are never repeated. Their notice names the page, because the body may hold a password.
install({
  onUnconfirmed(method, path) {
    const page = document.title.replace(/ · Recarga$/, "");
    store({ key: newKey(), kind: "other", method, path, madeMs: now(), untilMs: 0, page });
  },
});
addEventListener("pagehide", stopRequests);
document.addEventListener("visibilitychange", () => document.hidden && stopRequests());
onConnection(({ state }) => {
  if (state === "live") for (const entry of open) entry.waiting?.wake();
});
