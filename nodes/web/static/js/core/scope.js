// How much of the network the page follows. In a large network, a driver's page has only the points around the map's
// centre and those that it names: reading all would cost every node something for each open tab.

import { emitter } from "./emitter.js";

const changed = emitter();
let isLarge = false;
let wasLocal = false;

/** Whether the page follows only some points. */
export const isLocal = () => isLarge && !location.hash.startsWith("#/operator");

/** Call `listener` when `isLocal` has changed. */
export const onScope = changed.subscribe;

/** Note what a node says about the size of the network. */
export function setLarge(value) {
  isLarge = value;
  review();
}

function review() {
  if (wasLocal === isLocal()) return;
  wasLocal = !wasLocal;
  changed.emit();
}

addEventListener("hashchange", review);
