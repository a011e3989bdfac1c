// Requests that change something, until their final response. Each has an idempotency key and is stored in the
// browser, so that it can be repeated after a failure or a reload and still takes effect only once.

import { call, Problem, retryAfterMs, Unreachable } from "./api.js";
import { backoff, pause } from "./backoff.js";
import { onConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { isCurrent, keepOwn, recallOwn } from "./user_data.js";

const ENTRIES_MAX = 20;
const KEY_VALID_MS = 23 * 3_600_000; // nodes store keys for 24 hours

const STORED = "outbox";

const entries = new Map();
const unreportedEntries = new Set(); // of an earlier page load; no view has shown their results
const changed = emitter();
let checkUser = async () => {};

/** Set the check that precedes each repetition of a request: the browser may have signed in as somebody else meanwhile. */
export function beforeRepeating(check) {
  checkUser = check;
}

/** Whether the user has open requests, in this tab or in another. */
export const hasOpenRequests = () => entries.size > 0 || recallOwn(STORED, []).length > 0;

/**
 * Call `listener` with an entry whenever it changes: `{key, kind, method, path, body, state, tries, answer,
 * problem}`.
 */
export const onOutbox = changed.subscribe;

/**
 * Return the entries of a kind whose result a view has to show: open ones, and those of an earlier page load that
 * have finished before the view was there.
 */
export const unreported = (kind) =>
  [...new Set([...unreportedEntries, ...entries.values()])].filter((entry) => entry.kind === kind);

/** Mark an entry's result as shown. Returns whether it was not shown before. */
export const markReported = (entry) => unreportedEntries.delete(entry);

/** Return the open entries, of one kind or of all. */
export const openRequests = (kind) =>
  [...entries.values()].filter((entry) => kind === undefined || entry.kind === kind);

/**
 * Send a request until its response is final. Returns the entry; `entry.finished` resolves to it once its `state` is
 * `done`, `refused`, or `abandoned`, in which case the outcome is unknown.
 */
export function submit({ kind, method, path, body }) {
  const entry = { key: crypto.randomUUID?.() ?? fallbackKey(), kind, method, path, body, madeMs: Date.now() };
  return enqueue(entry);
}

/** Continue the requests of an earlier page load. Returns their entries. */
export function resumeRequests() {
  for (const entry of recallOwn(STORED, [])) {
    if (Date.now() - entry.madeMs < KEY_VALID_MS) unreportedEntries.add(enqueue(entry));
  }
  store();
  onConnection(({ state }) => {
    if (state === "live") for (const entry of openRequests()) entry.waiting?.wake();
  });
  return [...unreportedEntries];
}

/** Stop retrying a request. */
export function abandon(entry) {
  finish(entry, "abandoned");
}

function enqueue(entry) {
  Object.assign(entry, { state: "sending", tries: 0, answer: null, problem: null, waiting: null });
  entry.finished = new Promise((resolve) => (entry.resolve = resolve));
  entries.set(entry.key, entry);
  while (entries.size > ENTRIES_MAX) abandon(entries.values().next().value);
  store();
  run(entry);
  return entry;
}

async function run(entry) {
  const waits = backoff(600, 20_000);
  while (entry.state === "sending" || entry.state === "waiting" || entry.state === "deciding") {
    let pauseMs = 0;
    try {
      update(entry, entry.state === "deciding" ? "deciding" : "sending", { tries: entry.tries + 1 });
      if (entry.tries > 1) await checkUser();
      if (!isCurrent() || entry.state === "abandoned") return;
      const answer = await call(entry.method, entry.path, { body: entry.body, key: entry.key });
      if (entry.state === "abandoned") return;
      const isUndecided = answer.status === 202 && answer.data?.status !== "WAITING"; // a place in line is final
      if (!isUndecided) return finish(entry, "done", { answer: answer.data });
      pauseMs = retryAfterMs(answer.headers) ?? 1000;
      update(entry, "deciding", { answer: answer.data });
    } catch (error) {
      if (entry.state === "abandoned") return;
      if (error instanceof Problem && !error.isPassing) return finish(entry, "refused", { problem: error });
      if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
      pauseMs = Math.max(waits.next(), error.retryAfterMs ?? 0);
      update(entry, "waiting", { problem: error, retryAtMs: Date.now() + pauseMs });
    }
    entry.waiting = pause(pauseMs);
    await entry.waiting.done;
  }
}

function update(entry, state, more = {}) {
  Object.assign(entry, { state }, more);
  changed.emit(entry);
}

function finish(entry, state, more = {}) {
  entries.delete(entry.key);
  store();
  update(entry, state, more);
  entry.waiting?.wake();
  entry.resolve(entry);
}

function store() {
  keepOwn(
    STORED,
    openRequests().map(({ key, kind, method, path, body, madeMs }) => ({
      key,
      kind,
      method,
      path,
      body,

      madeMs,
    })),
  );
}

/** `crypto.randomUUID` exists only in secure contexts: HTTPS and localhost. */
function fallbackKey() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
