// The summary of a large network's points, of which a driver's page holds only some.

import { get } from "./api.js";

const KEEP_MS = 60_000; // as long as the node keeps it
const RETRY_MS = 10_000;
const FINEST_LEVEL = 18;

/** The members of `GET /v1/point-summary`; empty until it is read. */
export const summary = { groups: [], without_location: 0, connectors: [], companies: new Map(), missing: [] };
let dueMs = 0;

/** Read the summary, unless it is recent. */
export async function refreshSummary() {
  if (performance.now() < dueMs) return;
  dueMs = performance.now() + KEEP_MS;
  try {
    const found = await get("/v1/point-summary");
    Object.assign(summary, found, { companies: new Map(Object.entries(found.companies)) });
    if (found.missing.length > 0) dueMs = performance.now() + RETRY_MS;
  } catch {
    // Until the next attempt, the map shows only the points that the page holds.
  }
}

/** Return the groups without these points: `{id, location, count, span}`. `span`: the height of its cell in degrees. */
export function groupsWithout(points) {
  const byCell = new Map();
  for (const { lat, lon, count, level } of summary.groups) {
    const id = cellAt({ lat, lon }, level);
    byCell.set(id, { id, location: { lat, lon }, count, span: 180 / 2 ** level });
  }
  for (const { location } of points.filter((point) => point.location.lat !== null)) {
    const group = smallestAround(location, byCell);
    if (group === undefined) continue;
    group.count -= 1;
    if (group.count === 0) byCell.delete(group.id);
    else
      for (const axis of ["lat", "lon"]) group.location[axis] += (group.location[axis] - location[axis]) / group.count;
  }
  return [...byCell.values()];
}

function smallestAround(place, byCell) {
  for (let level = FINEST_LEVEL; level >= 0; level -= 1) {
    const group = byCell.get(cellAt(place, level));
    if (group !== undefined) return group;
  }
  return undefined;
}

function cellAt({ lat, lon }, level) {
  const index = (share) => Math.min(Math.floor(share * 2 ** level), 2 ** level - 1);
  return `${level}/${index((lat + 90) / 180)}/${index((lon + 180) / 360)}`;
}
