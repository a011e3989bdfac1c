// The network's nodes, for the operator's pages.

import { get } from "../core/api.js";
import { emitter } from "../core/emitter.js";
import { onEvent } from "../core/event_stream.js";
import { mayManage } from "../core/identity.js";
import { poll } from "../core/page_parts.js";

const POLL_MS = 5_000;
const changed = emitter();
let known = [];
let followers = 0;
let ends = [];

/** Return the nodes as they were last read. */
export const nodes = () => known;

/** Return the ids of the nodes that can be asked. */
export const present = () => known.filter(({ state }) => ["ALIVE", "SUSPECT"].includes(state)).map(({ id }) => id);

/** Return the ids of the user's nodes that have crashed, whose data is missing. */
export const down = () => known.filter(({ id, state }) => state === "DEAD" && mayManage(id)).map(({ id }) => id);

/** Read the nodes now. */
export async function readNodes() {
  try {
    ({ items: known } = await get("/v1/nodes"));
  } catch {
    return; // the connection's state is shown elsewhere
  }
  changed.emit(known);
}

/** Call `listener(nodes)` whenever the nodes have been read. Returns a function that ends that. */
export function followNodes(listener) {
  const unsubscribe = changed.subscribe(listener);
  if (followers++ === 0)
    ends = [poll(readNodes, POLL_MS), onEvent(({ type }) => /^node\.(state|birth|death)$/.test(type) && readNodes())];
  return () => {
    if (unsubscribe() && --followers === 0) for (const end of ends) end();
  };
}

/** Return the items of all these nodes' lists; nodes that don't respond are missing. Throws if none responds. */
export async function itemsOfNodes(nodes, path, values = {}) {
  /** @type {{status: string, value?: any, reason?: any}[]} */
  const results = await Promise.allSettled(nodes.map((node) => get(path, { node, ...values })));
  if (results.length > 0 && results.every(({ status }) => status === "rejected")) throw results[0].reason;
  return results.flatMap(({ value }) => value?.items ?? []);
}
