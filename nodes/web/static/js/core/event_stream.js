// Client for the nodes' event stream (server-sent events). Not `EventSource`: it chooses its own pauses, and says nothing
// about the response's status.

import { apiUrl, install } from "./api.js";
import { backoff, pause } from "./backoff.js";
import { connection, setConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { syncClock } from "./server_time.js";

const SILENCE_MS = 40_000; // nodes send a comment every 15 s
const PROBE_MS = 4_000;

const events = emitter();
const reconnected = emitter();
const waits = backoff(500, 15_000);
let waiting = null;
let reading = null;
let seen = { node: null, id: null };

/** Call `listener` with `{type, node, subject, data, id}` for every event. */
export const onEvent = events.subscribe;

/**
 * Call `listener` whenever the stream opens. Events may have been missed before, so the state has to be read again.
 */
export const onReconnect = reconnected.subscribe;

/** Reconnect now instead of after the pause. */
export function retryNow() {
  waits.reset();
  waiting?.wake();
}

/** Read events for as long as the page is open. */
export async function followEvents() {
  install({ onUnreachable: checkConnection });
  addEventListener("online", retryNow);
  document.addEventListener("visibilitychange", () => document.hidden || (connection.state === "away" && retryNow()));
  for (;;) {
    const outcome = await readStream();
    const ms = outcome === "refused" ? 30_000 : waits.next();
    setConnection(outcome === "away" ? "away" : outcome === "refused" ? "polling" : connection.state, {
      retryAtMs: Date.now() + ms,
    });
    waiting = pause(ms);
    await waiting.done;
  }
}

/** After a request without a response: abort the stream if no node responds, so that it reconnects. */
async function checkConnection() {
  if (connection.state !== "away" && (await probe()) === null) reading?.abort();
}

async function probe() {
  try {
    const response = await fetch(apiUrl("/healthz"), { signal: AbortSignal.timeout(PROBE_MS), cache: "no-store" });
    if (!response.ok) return null;
    syncClock(response.headers.get("Date"));
    return (await response.json()).node ?? "";
  } catch {
    return null;
  }
}

/**
 * Read one stream to its end. Returns `away` (no node responds), `refused` (a node responds without a stream) or
 * `ended`.
 */
async function readStream() {
  const node = await probe();
  if (node === null) return "away";
  const resumes = seen.node === node && seen.id !== null;
  reading = new AbortController();
  try {
    const response = await fetch(apiUrl("/v1/events"), {
      headers: { Accept: "text/event-stream", ...(resumes ? { "Last-Event-ID": seen.id } : {}) },
      signal: reading.signal,
      cache: "no-store",
      credentials: "same-origin",
    });
    if (!response.ok) {
      if (resumes && response.status === 422) {
        seen = { node: null, id: null }; // a node of an earlier version reads only the ids that it sends itself
        return "ended";
      }
      reconnected.emit();
      return "refused";
    }
    if (!resumes) seen = { node, id: null };
    setConnection("live", { node });
    waits.reset();
    reconnected.emit();
    await readAll(response.body);
    return "ended";
  } catch {
    return (await probe()) === null ? "away" : "ended";
  } finally {
    reading = null;
  }
}

async function readAll(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const silent = setTimeout(() => reading?.abort(), SILENCE_MS);
    const { value, done } = await reader.read().finally(() => clearTimeout(silent));
    if (done) return;
    const blocks = (rest + value).replaceAll("\r\n", "\n").split("\n\n");
    rest = blocks.pop();
    blocks.forEach(handleBlock);
  }
}

function handleBlock(block) {
  const event = { type: "message", id: null, data: "" };
  for (const line of block.split("\n")) {
    const [, name, value] = /^([^:]*):? ?(.*)$/.exec(line) ?? [];
    if (name === "event") event.type = value;
    else if (name === "id") event.id = value;
    else if (name === "data") event.data += (event.data === "" ? "" : "\n") + value;
  }
  if (event.data === "") return;
  try {
    const data = JSON.parse(event.data);
    if (event.id !== null) seen.id = event.id;
    events.emit({
      type: event.type,
      id: event.id,
      node: data.node,
      subject: data.point_id ?? data.subject ?? data.node,
      data,
    });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error; // skip an event whose data is not valid JSON
  }
}
