// State of the connection to the nodes, shared by the whole page.

import { emitter } from "./emitter.js";
import { now } from "./server_time.js";

/**
 * `connecting` at first; `live`: events arrive; `polling`: requests work, but there are no events; `away`: no node
 * responds.
 */
export const connection = {
  state: "connecting",
  /** Start of the present outage (ms). */
  sinceMs: null,
  /** Time of the next attempt (ms, by the browser's clock). */
  retryAtMs: null,
  /** The node that responds. */
  node: null,
};

const changed = emitter();

/** Call `listener` whenever the state changes. */
export const onConnection = changed.subscribe;

/** Set the state. */
export function setConnection(state, { retryAtMs = null, node = connection.node } = {}) {
  if (state === "away" && connection.state !== "away") connection.sinceMs = now();
  if (state !== "away") connection.sinceMs = null;
  Object.assign(connection, { state, retryAtMs, node });
  changed.emit(connection);
}
