// Notifications that disappear by themselves.

import { redraw } from "./store.js";

const STAYS_MS = 6_000;
const MOST = 3;

const shown = new Map(); // by text, so that the requests of one press say a thing once

/** Return the notifications to show, each `{text, kind}`. */
export const toasts = () => [...shown.values()].slice(-MOST);

/** Show a notification; `kind` is `good` or `bad`. */
export function toast(text, kind = "good") {
  const notification = { text, kind };
  shown.set(text, notification);
  redraw();
  setTimeout(() => {
    if (shown.get(text) === notification) shown.delete(text);
    redraw();
  }, STAYS_MS);
}
