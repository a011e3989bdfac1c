// A start that the user has chosen as "now". It moves with the clock, because nodes refuse a start that is a minute old.

import { now } from "../core/server_time.js";
import { useClock } from "../core/ui/hooks.js";

const MINUTE_MS = 60_000;
const CLOCK_MS = 5_000;

/** Return the first full minute from a time on. */
export const nextMinute = (ms) => Math.ceil(ms / MINUTE_MS) * MINUTE_MS;

/** Return the members `{startMs, isNow}` for a start that the user has just chosen, or for null. */
export const chosenStart = (startMs) => ({ startMs, isNow: Math.abs(startMs - now()) <= MINUTE_MS });

/** Return the time that a chosen start stands for at present. */
export const presentStart = ({ startMs, isNow }) => (isNow ? Math.max(startMs, nextMinute(now())) : startMs);

/**
 * Draw a form again as time passes, and return whether its start may move. The start stays while the form's `request` of
 * `useRequest` may have taken effect, because only the same request is safe to repeat.
 */
export function useMovingStart({ entry, isSending }) {
  useClock(CLOCK_MS);
  return !isSending && !["unconfirmed", "unknown"].includes(entry?.state);
}
