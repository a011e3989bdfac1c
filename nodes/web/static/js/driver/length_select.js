// Select for how long a point is reserved.

import { h } from "preact";
import { duration } from "../core/format.js";
import { optionsOf } from "../core/ui/elements.js";

const MINUTE_MS = 60_000;
const LENGTHS_MIN = [15, 30, 45, 60, 90, 120, 180, 240, 360, 480, 720];

/** Return the length that a point's terms allow and that is nearest to `ms`. */
export const allowedLength = (ms, { min_window_s: leastS = 0, max_window_s: mostS = Infinity } = {}) =>
  Math.min(Math.max(ms, leastS * 1000), mostS * 1000);

/** The select, which shows `ms`, and offers the lengths that a point's `terms` allow. Other props are the select's. */
export function LengthSelect({ ms, terms, onPick, ...props }) {
  const present = Math.round(ms / MINUTE_MS);
  const allowed = LENGTHS_MIN.filter((minutes) => allowedLength(minutes * MINUTE_MS, terms) === minutes * MINUTE_MS);
  const offered = [...new Set([...allowed, present])].sort((a, b) => a - b);
  const options = optionsOf(offered.map((minutes) => [minutes, duration(minutes * MINUTE_MS)]));
  const onInput = ({ target }) => onPick(target.value * MINUTE_MS);
  return h("select", { value: String(present), onInput, ...props }, options);
}
