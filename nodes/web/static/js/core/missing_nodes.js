// Store of the nodes that don't respond. Any response can tell of such a node, long before the network declares it dead.

import { get, install } from "./api.js";
import { emitter } from "./emitter.js";
import { onEvent } from "./event_stream.js";

const PROBE_MS = 5_000;

const changed = emitter();

/** Ids of the missing nodes, in the order in which they are probed. */
export const missing = new Set();

/** Call `listener(node)` when a node goes missing or returns. */
export const onMissingNode = changed.subscribe;

function markMissing(node) {
  if (missing.has(node)) return;
  missing.add(node);
  changed.emit(node);
}

/** Note a sign of life of a node. */
export function markPresent(node) {
  if (missing.delete(node)) changed.emit(node);
}

/** Start to update the store. `pointOf(node)` returns the id of any point of a node, or undefined. */
export function followMissingNodes(pointOf) {
  install({ onMissing: markMissing });
  onEvent(({ type, node, data }) => {
    if (type === "node.state" && data.state === "DEAD") markMissing(node);
    else if (type !== "node.state" || data.state === "ALIVE") markPresent(node);
  });
  setInterval(() => document.hidden || probeNext(pointOf), PROBE_MS);
}

/**
 * Ask one missing node for a point, which every user may do. A node that returns before it is declared dead causes no
 * event. The nodes take turns, so that a large outage costs no more requests than a small outage.
 */
async function probeNext(pointOf) {
  const [node] = missing;
  if (node === undefined) return;
  missing.delete(node);
  missing.add(node);
  try {
    await get(`/v1/points/${pointOf(node) ?? `${node}.any`}`, { fresh: true }, { signsIn: false });
    markPresent(node);
  } catch (error) {
    if (error.status === 404) markPresent(node); // the node has answered, or has left the network
  }
}
