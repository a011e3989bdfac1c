// Calendar of a whole site: the times at which none of the site's points is free.

import { useMemo } from "preact/hooks";
import { get } from "../core/api.js";
import { isUnusable } from "../core/point_facts.js";
import { points } from "../core/point_store.js";
import { useOnChange, useRead } from "../core/ui/hooks.js";
import { midnight, zoneOf } from "../core/zones.js";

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
 * Return the windows `[startMs, endMs]` of a day in which every working point like `point` is taken; null until they are
 * read. Reads nothing unless they are `needed`.
 */
export function useFullWindows(point, dayMs, isNeeded) {
  const calendars = useMemo(() => new Map(), [dayMs]); // by point id; each is read again only after its point has changed
  const span = { from_ms: dayMs, until_ms: midnight(dayMs, 1, zoneOf(point)) };

  async function busyWindows({ id, witness }) {
    const version = String(witness);
    if (calendars.get(id)?.version !== version) {
      const { busy } = await get(`/v1/points/${id}/calendar`, { ...span, fresh: true });
      calendars.set(id, { version, busy });
    }
    return calendars.get(id).busy;
  }

  async function readFullWindows() {
    let full = [[span.from_ms, span.until_ms]];
    for (const candidate of pointsLike(point)) {
      if (full.length === 0) break; // a large site with room needs only a few requests
      if (!isUnusable(candidate)) full = intersection(full, await busyWindows(candidate));
    }
    return full;
  }

  const { data, refresh } = useRead(isNeeded && ["full", point.site_id, point.connector, span], readFullWindows);
  useOnChange(isNeeded && pointsLike(point).map(versionOf).join(), refresh);
  return data;
}

/** Return a text that changes whenever a point's calendar may have changed, or its node has gone or returned. */
export const versionOf = (point) => `${point.witness} ${point.status}`;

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
