// Reads a page's list, so that the page never shows rows of other filters, or an unread list as empty.

import { endAll } from "./emitter.js";
import { onReconnect } from "./event_stream.js";
import { missing, onMissingNode } from "./missing_nodes.js";

/**
 * Return `{read, end}`. An incomplete list is read again when a node or the connection returns, until `end()`.
 *
 * - `key()` returns what selects the list, such as its filters.
 * - `load()` resolves to the list: an object whose `missing` has the nodes that it lacks.
 * - `show(list, state)` draws the list. `state` is `whole` or `partial`; or `loading` or `failed`, with a null list.
 * - `note` is the `statusNote` that says what the list lacks.
 * @param {{key?: Function, load: Function, show: Function, note: any}} parts
 */
export function listReader({ key = () => "", load, show, note }) {
  let shownKey = null;
  let state = "loading";
  let turns = 0;

  function enter(nextState, list = null) {
    state = nextState;
    note.missing(list?.missing);
    show(list, state);
  }

  async function read() {
    const turn = ++turns;
    const wantedKey = JSON.stringify(key());
    if (wantedKey !== shownKey) enter("loading");
    shownKey = wantedKey;
    try {
      const list = await load();
      if (turn === turns) enter(list.missing.length > 0 ? "partial" : "whole", list);
    } catch (error) {
      if (turn !== turns) return;
      enter("failed");
      note.failed(error);
    }
  }

  function recover() {
    if (state === "partial" || state === "failed") read();
  }

  const dropResponses = () => turns++;
  const ends = [onReconnect(recover), onMissingNode((node) => missing.has(node) || recover()), dropResponses];
  return { read, end: endAll(ends) };
}
