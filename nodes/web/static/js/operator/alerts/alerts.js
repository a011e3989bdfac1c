// The network's open alerts, read once for all that show them.

import { call, get } from "../../core/api.js";
import { emitter } from "../../core/emitter.js";
import { poll } from "../../core/page_parts.js";

const POLL_MS = 10_000;
const changed = emitter();
let followers = 0;
let end = () => {};

async function read() {
  const { items = null, missing = [], error = null } = await get("/v1/alerts").catch((failure) => ({ error: failure }));
  changed.emit({ items, missing: missing.map(({ node }) => node), error });
}

/** Close an alert about a bill, and read the alerts again. */
export async function dismissAlert(id) {
  await call("DELETE", `/v1/alerts/${encodeURIComponent(id)}`);
  await read();
}

/** Tell a server that its clock is right, and read the alerts again. The server refuses if this device's clock differs. */
export async function confirmClock(node) {
  await call("POST", `/v1/clock/confirm?node=${encodeURIComponent(node)}`, { body: { now_ms: Date.now() } });
  await read();
}

/** Call `listener(items, missingNodeIds)` after each reading, and `onError(error)` after a failed one. Returns a function that ends that. */
export function followAlerts(listener, onError = (_error) => {}) {
  const unsubscribe = changed.subscribe(({ items, missing, error }) =>
    error === null ? listener(items, missing) : onError(error),
  );
  followers += 1;
  end();
  end = poll(read, POLL_MS); // anew, so that this listener needn't wait
  return () => {
    if (unsubscribe() && --followers === 0) end();
  };
}
