// The servers' time. Windows are checked by the servers' clocks, and a device's own clock may be wrong.

const TOLERANCE_MS = 3_000; // the header has whole seconds, and responses take a moment

let offsetMs = 0;

/** Return the servers' time in ms since the Unix epoch. */
export const now = () => Date.now() + offsetMs;

/** Set the clock's offset by the `Date` header of a response. */
export function syncClock(header) {
  const serverMs = Date.parse(header ?? "");
  if (Number.isNaN(serverMs)) return;
  const differenceMs = serverMs + 500 - Date.now();
  offsetMs = Math.abs(differenceMs) < TOLERANCE_MS ? 0 : differenceMs;
}
