// Notifications that disappear by themselves.

import { h } from "./dom.js";

const STAYS_MS = 6_000;
const MOST = 3;

let place = null;

/** Return the element that holds the notifications. */
export function toasts() {
  place = h("div", { class: "toasts", role: "status", "aria-live": "polite" });
  return place;
}

/** Show a notification; `kind` is `good` or `bad`. */
export function toast(text, kind = "good") {
  const line = h("p", { class: `toast ${kind}` }, text);
  place.append(line);
  while (place.children.length > MOST) place.firstChild.remove();
  setTimeout(() => line.remove(), STAYS_MS);
}
