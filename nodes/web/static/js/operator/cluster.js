// The network's nodes, for the operator's pages.

import { get } from "../core/api.js";
import { emitter } from "../core/emitter.js";
import { onEvent } from "../core/event_stream.js";
import { poll } from "../core/page_parts.js";

const POLL_MS = 5_000;
const changed = emitter();
let known = [];
let followers = 0;
let ends = [];

/** Return the nodes as they were last read. */
export const nodes = () => known;

/** Return a text that changes whenever a node comes, goes or changes its state. */
export const nodeStates = () => known.map(({ id, state }) => `${id} ${state}`).join();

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
