// The groups of points whose day Reservations shows: each site, and the points that are in no site.

import { get } from "../../core/api.js";
import { compareTexts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { points } from "../../core/point_store.js";
import { midnight, zoneOf } from "../../core/zones.js";

const LOOSE_POINTS_MAX = 20; // of a group without a site, which costs a request for each point
const PAGE = 50;
export const POLL_MS = 5_000;

/**
 * Return the user's groups `{id, name, time_zone, isSite, points}`, the sites first. Points without a site are grouped by
 * node and time zone. Groups are made from the stored points, because reading the sites would load their prices.
 */
export function pointGroups() {
  const own = points.all().filter((point) => mayManage(point.node));
  own.sort((a, b) => compareTexts(a.name, b.name));
  const byPlace = new Map();
  for (const point of own) {
    const place = point.site_id ?? `${point.node}.~${zoneOf(point) ?? ""}`;
    if (!byPlace.has(place)) byPlace.set(place, []);
    byPlace.get(place).push(point);
  }
  const groups = [...byPlace].flatMap(([id, members]) => groupsAt(id, members));
  return groups.sort((a, b) => b.isSite - a.isSite || compareTexts(a.name, b.name));
}

function groupsAt(id, members) {
  const [first] = members;
  if (first.site_id) return [{ id, name: first.site_name, time_zone: zoneOf(first), isSite: true, points: members }];
  const groups = [];
  for (let at = 0; at < members.length; at += LOOSE_POINTS_MAX) {
    const part = members.slice(at, at + LOOSE_POINTS_MAX);
    const name = t("site_day.no_site", { n: part.length, first: part[0].name, last: part.at(-1).name });
    groups.push({ id: `${id}~${at}`, name, time_zone: zoneOf(first), isSite: false, points: part });
  }
  return groups;
}

/** Return `{zone, fromMs, untilMs, groupPoints}`: a group's local day around a time, as the dialogs take it. */
export function dayOf(group, ms) {
  const zone = group?.time_zone;
  return { zone, fromMs: midnight(ms, 0, zone), untilMs: midnight(ms, 1, zone), groupPoints: group?.points ?? [] };
}

/** Return `{items, has_more}`: the reservations of a group's points within `span`, which is `{from_ms, until_ms}`. */
export async function readReservations(group, span) {
  if (group.isSite) return get(`/v1/sites/${encodeURIComponent(group.id)}/reservations`, span);
  const lists = await Promise.all(group.points.map((point) => reservationsAt(point, span)));
  return { items: lists.flat(), has_more: false };
}

/** Read a point's list, which is newest first, back to the reservations that were made too early to reach the span. */
async function reservationsAt(point, span) {
  const earliestMs = span.from_ms - 1000 * (point.terms.horizon_s + point.terms.max_window_s);
  const items = [];
  let cursor = null;
  do {
    const page = await get("/v1/reservations", { point_id: point.id, limit: PAGE, cursor });
    items.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor && items.at(-1).created_ms > earliestMs);
  return items.filter((item) => item.start_ms < span.until_ms && (item.released_ms ?? item.end_ms) > span.from_ms);
}
