// Select for how long a point is reserved.

import { h, setChildren } from "../core/dom.js";
import { duration } from "../core/format.js";

const MINUTE_MS = 60_000;
const LENGTHS_MIN = [15, 30, 45, 60, 90, 120, 180, 240, 360, 480, 720];

/** Return the length that a point's terms allow and that is nearest to `ms`. */
export const allowedLength = (ms, { min_window_s: leastS, max_window_s: mostS }) =>
  Math.min(Math.max(ms, leastS * 1000), mostS * 1000);

/** Return `{select, show, ms}`. `show(ms, terms)` selects a length, and offers those that a point's terms allow. */
export function lengthSelect(props) {
  const select = h("select", props);
  return {
    select,
    show(ms, { min_window_s: leastS = 0, max_window_s: mostS = Infinity } = {}) {
      const present = Math.round(ms / MINUTE_MS);
      const allowed = LENGTHS_MIN.filter((minutes) => minutes * 60 >= leastS && minutes * 60 <= mostS);
      const offered = [...new Set([...allowed, present])].sort((a, b) => a - b);
      if (offered.join() !== [...select.options].map(({ value }) => value).join()) {
        setChildren(
          select,
          offered.map((minutes) => h("option", { value: minutes }, duration(minutes * MINUTE_MS))),
        );
      }
      select.value = String(present);
    },
    ms: () => Number(select.value) * MINUTE_MS,
  };
}
