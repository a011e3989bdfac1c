// The marks of points' statuses. Each has a colour, a shape and a name, so that none depends on colour alone.

import { h } from "preact";
import { t } from "../i18n.js";
import { shown } from "../status.js";

// Outline and inner sign, centred on 0,0 in a 24 by 24 grid.
const SHAPES = {
  AVAILABLE: ["M0-11a11 11 0 1 0 0 22 11 11 0 0 0 0-22z", "M-5 .3-1.600 3.700 5-3.500"],
  RESERVED: ["M0-13 13 0 0 13-13 0z", "M0-5V.500L3.500 2.500"],
  CHARGING: ["M-6-10.500H6L12 0 6 10.500H-6L-12 0z", "M1.500-6.500-3.500 1H0L-1.500 6.500 3.500-1H0z"],
  BLOCKED: ["M-6-10.500H6L12 0 6 10.500H-6L-12 0z", "M-2.500 5.500V-5.500H1a3 3 0 0 1 0 6H-2.500"],
  UNAVAILABLE: ["M0-11a11 11 0 1 0 0 22 11 11 0 0 0 0-22z", "M-5 0H5"],
  INOPERATIVE: ["M-7-10H7q3 0 3 3V7q0 3-3 3H-7q-3 0-3-3V-7q0-3 3-3z", "M-3.500-4v8M3.500-4v8"],
  OUTOFORDER: ["M0-12.500 12.500 9.500H-12.500z", "M0-4.500V2M0 5v.500"],
  UNKNOWN: ["M0-11a11 11 0 1 0 0 22 11 11 0 0 0 0-22z", "M-3-3q0-3 3-3t3 3q0 2-3 3.500M0 5v.500"],
};

/** Return a status's shape, centred on 0,0, for the map. */
export function mark(status) {
  const [outline, inner] = SHAPES[shown(status)];
  return h(
    "g",
    { class: `mark ${shown(status)}` },
    h("path", { class: "outline", d: outline }),
    h("path", { class: "inner", d: inner }),
  );
}

/** Return a status's shape as an image beside text. */
export function badge(status) {
  return h("svg", { viewBox: "-14 -14 28 28", class: "badge", "aria-hidden": "true" }, mark(status));
}

/** Return a status's shape and name. */
export function statusChip(status) {
  return h("span", { class: `status ${shown(status)}` }, badge(status), t(`status.${shown(status)}`));
}
