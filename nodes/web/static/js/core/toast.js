// Notifications that disappear by themselves.

import { redraw } from "./store.js";

const STAYS_MS = 6_000;
const MOST = 3;

const shown = new Set();

/** Return the notifications to show, each `{text, kind}`. */
export const toasts = () => [...shown].slice(-MOST);

/** Show a notification; `kind` is `good` or `bad`. */
export function toast(text, kind = "good") {
  const notification = { text, kind };
  shown.add(notification);
  redraw();
  setTimeout(() => {
    shown.delete(notification);
    redraw();
  }, STAYS_MS);
}
