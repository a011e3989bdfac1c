// Calendar of a whole site: the times at which none of the site's points is free.

import { get } from "../core/api.js";
import { isUnusable } from "../core/point_facts.js";
import { points } from "../core/point_store.js";

/**
 * Return the points that can serve a request for any point like `point`: same site, same connector. Restricted points
 * count only if there are no others, because a driver can't read for whom a point is kept.
 */
export function pointsLike(point) {
  const alike = points.all().filter((other) => other.site_id === point.site_id && other.connector === point.connector);
  const unrestricted = alike.filter((other) => !other.is_restricted);
  return unrestricted.length > 0 ? unrestricted : alike;
}

/**
 * Return a function `(point, span)` that resolves to the windows `[startMs, endMs]` in which every working point like
 * `point` is taken. `span` has `from_ms` and `until_ms`. The function throws as `get` does.
 */
export function fullWindowsReader() {
  const calendars = new Map(); // by point id; a calendar is read again only for another span, or after its point has changed

  async function busyWindows(point, span) {
    const version = JSON.stringify([point.witness, span]);
    if (calendars.get(point.id)?.version !== version) {
      const { busy } = await get(`/v1/points/${point.id}/calendar`, { ...span, fresh: true });
      calendars.set(point.id, { version, busy });
    }
    return calendars.get(point.id).busy;
  }

  return async (point, span) => {
    let full = [[span.from_ms, span.until_ms]];
    for (const candidate of pointsLike(point)) {
      if (full.length === 0) break; // a large site with room needs only a few requests
      if (!isUnusable(candidate)) full = intersection(full, await busyWindows(candidate, span));
    }
    return full;
  };
}

/** Return the times that two sorted lists of windows have in common. Windows that touch are joined. */
function intersection(windows, others) {
  const common = [];
  for (const [startMs, endMs] of windows) {
    for (const [otherStartMs, otherEndMs] of others) {
      const fromMs = Math.max(startMs, otherStartMs);
      const untilMs = Math.min(endMs, otherEndMs);
      if (fromMs >= untilMs) continue;
      if (common.at(-1)?.[1] === fromMs) common.at(-1)[1] = untilMs;
      else common.push([fromMs, untilMs]);
    }
  }
  return common;
}
