// Local times of time zones. A point's times are those of its own zone, which may not be the browser's. `zone` is an
// IANA name, or undefined for the browser's zone.

const DAY_MS = 86_400_000;
const formatters = new Map(); // by zone; null: this browser does not know the zone

function formatterOf(zone) {
  if (!formatters.has(zone)) formatters.set(zone, made(zone));
  return formatters.get(zone);
}

function made(timeZone) {
  const part = "numeric";
  try {
    return new Intl.DateTimeFormat("en-US", {
      timeZone,
      hourCycle: "h23",
      year: part,
      month: part,
      day: part,
      hour: part,
      minute: part,
      second: part,
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return null;
  }
}

/** Return a point's time zone; undefined if there is no point, or if it has no zone that this browser knows. */
export function zoneOf(point) {
  const zone = point?.time_zone ?? point?.site_time_zone ?? undefined;
  return zone === undefined || formatterOf(zone) === null ? undefined : zone;
}

/** Return how far a zone is ahead of UTC at a time. */
export function offsetMs(ms, zone) {
  const [month, day, year, hour, minute, second] = formatterOf(zone).format(ms).match(/\d+/g).map(Number);
  const localMs = new Date(Date.UTC(2000, month - 1, day, hour, minute, second)).setUTCFullYear(year); // `Date.UTC` takes the years 0 to 99 for 1900 to 1999
  return localMs - Math.floor(ms / 1000) * 1000;
}

/** Whether a zone's clocks differ from the browser's at a time. */
export const isElsewhere = (ms, zone) => zone !== undefined && offsetMs(ms, zone) !== offsetMs(ms);

/** Return the local time as text, as inputs of type `datetime-local` have it: 2026-02-14T23:30. */
export const localText = (ms, zone) => new Date(ms + offsetMs(ms, zone)).toISOString().slice(0, 16);

/**
 * Return the times at which a zone's clocks show a local time: usually one; none in the hour that is skipped when clocks
 * go forward; two in the hour that is repeated when they go back.
 */
export function timesOf(text, zone) {
  const localMs = Date.parse(`${text}Z`);
  const offsets = new Set([-DAY_MS, DAY_MS].map((by) => offsetMs(localMs + by, zone)));
  return [...offsets]
    .map((offset) => localMs - offset)
    .filter((ms) => ms + offsetMs(ms, zone) === localMs)
    .sort((a, b) => a - b);
}

/** Return the beginning of a local day, `days` later. */
export function midnight(ms, days = 0, zone = undefined) {
  const localMs = Math.floor((ms + offsetMs(ms, zone)) / DAY_MS + days) * DAY_MS;
  const [first] = timesOf(new Date(localMs).toISOString().slice(0, 16), zone);
  return first ?? localMs - offsetMs(localMs - DAY_MS, zone); // clocks went forward at midnight, and the day begins then
}

/** The time zone of the browser. */
export const OWN_ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;
