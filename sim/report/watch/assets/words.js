// Numbers, times and colours of the view.

/** Return a number with at most one decimal, or two below 1. */
export function number(value) {
  const digits = value < 1 ? 2 : Number(value < 10);
  return value.toLocaleString("en", { maximumFractionDigits: digits });
}

/** Return a number with the singular or the plural of a phrase. */
export const counted = (count, one, several) => `${number(count)} ${count === 1 ? one : several}`;

/** Return a duration in its most readable unit. */
export function duration(seconds) {
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 120) return `${number(seconds)} s`;
  return seconds < 7200 ? `${number(seconds / 60)} min` : `${number(seconds / 3600)} h`;
}

/** Return a colour of the report's style sheet. */
export const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

/** Return the sum of a figure over items. */
export const sum = (items, figure) => items.reduce((total, item) => total + figure(item), 0);

/** Return the time of day of a frame's `local_s`. */
export const timeOfDay = (localS) => new Date(1000 * localS).toISOString().slice(11, 19);

/** Return the time of day, with the date if a day has passed since the first frame. */
export function clockOf(localS, frames) {
  if (localS - frames[0].local_s < 86_400) return timeOfDay(localS);
  return `${new Date(1000 * localS).toUTCString().slice(5, 11)} ${timeOfDay(localS)}`;
}

/** Return the `clockOf` a moment of the history's time, reckoned from any frame. */
export const clockAt = (atS, { local_s, until_s }, frames, scale) => clockOf(local_s - (until_s - atS) * scale, frames);

/** Return the notices of all frames by time, each with its `clock`, and the `position` of its frame. */
export function noticesOf(frames, scale) {
  const ofFrame = (frame, position) =>
    frame.notices.map((notice) => ({ ...notice, position, clock: clockAt(notice.at_s, frame, frames, scale) }));
  return frames.flatMap(ofFrame).sort((one, other) => one.at_s - other.at_s);
}
