// The network's nodes, for the operator's pages.

import { get } from "./api.js";
import { emitter } from "./emitter.js";
import { onEvent } from "./event_stream.js";
import { mayManage } from "./identity.js";
import { poll } from "./page_parts.js";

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

async function read() {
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
  if (followers++ === 0) ends = [poll(read, POLL_MS), onEvent(({ type }) => /^node\.(state|birth|death)$/.test(type) && read())];
  return () => {
    if (unsubscribe() && --followers === 0) ends.forEach((end) => end());
  };
}
