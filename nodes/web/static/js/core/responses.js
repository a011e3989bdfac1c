// Keeps the responses that views show in the store, and up to date. Each is read again at an interval, after every change
// that this page has sent, and when a node, the connection or the user returns.

import { install } from "./api.js";
import { connection } from "./connection.js";
import { onReconnect } from "./event_stream.js";
import { missing, onMissingNode } from "./missing_nodes.js";
import { redraw, store } from "./store.js";

const SETTLE_MS = 50; // an import sends many changes in a row

let settleTimer;

/** Start to read the stored responses again when they may be outdated. */
export function followResponses() {
  install({ onChangeSent: refreshSoon });
  onReconnect(refreshSoon);
  onMissingNode((node) => missing.has(node) || refreshSoon());
  document.addEventListener("visibilitychange", () => document.hidden || refreshSoon());
}

/** Read all stored responses again, once for several calls in a row. */
export function refreshSoon() {
  clearTimeout(settleTimer);
  settleTimer = setTimeout(refreshResponses, SETTLE_MS);
}

/** Read all stored responses again. Resolves when the page has them. */
export async function refreshResponses() {
  clearTimeout(settleTimer);
  await Promise.all([...store.responses.values()].map((response) => readResponse(response)));
}

/** Keep the result of `load()` in the store under a name. Returns a function that ends that; the last view's call deletes it. */
export function keepResponse(name, load, everyMs) {
  if (!store.responses.has(name)) {
    store.responses.set(name, { data: null, error: null, load, everyMs, views: 0, begun: 0, stored: 0, timer: null });
    readResponse(store.responses.get(name));
  }
  const response = store.responses.get(name);
  response.views += 1;
  return () => {
    response.views -= 1;
    if (response.views > 0) return;
    clearTimeout(response.timer);
    response.isDeleted = true;
    store.responses.delete(name);
  };
}

/** Read a stored response again. Its data stays after a temporary failure. A read never replaces one that began later. */
export async function readResponse(response, load = response.load) {
  const turn = ++response.begun;
  let result;
  clearTimeout(response.timer);
  try {
    result = { data: await load(), error: null };
  } catch (error) {
    result = { data: error.isPassing === false ? null : response.data, error };
  }
  if (response.isDeleted || turn < response.stored) return;
  Object.assign(response, result, { stored: turn });
  redraw();
  if (turn === response.begun) scheduleRead(response);
}

function scheduleRead(response) {
  function readIfSeen() {
    if (document.hidden || connection.state === "away") scheduleRead(response);
    else readResponse(response);
  }
  if (response.everyMs !== null) response.timer = setTimeout(readIfSeen, response.everyMs);
}
