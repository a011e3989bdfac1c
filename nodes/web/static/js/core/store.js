// The store: all records that the page has read. Views read it while they are drawn, and keep no copy. After any change,
// the whole page is drawn again, and Preact touches only the elements that differ.

import { emitter } from "./emitter.js";

/** Each part has a module that fills it: point_store.js, driver/bookings.js and responses.js. */
export const store = {
  points: new Map(),
  retiredPoints: new Map(), // kept for their names in a driver's history
  bookings: null,
  responses: new Map(),
};

const changed = emitter();
let isRedrawDue = false;

/** Call `listener` when the page has to be drawn again. */
export const onRedraw = changed.subscribe;

/** Have the page drawn again, once for all changes that are made together. */
export function redraw() {
  if (isRedrawDue) return;
  isRedrawDue = true;
  queueMicrotask(() => {
    isRedrawDue = false;
    changed.emit();
  });
}
