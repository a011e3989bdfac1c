// Draft of a trip: its stops in order, stored in the browser until the trip is reserved or discarded.

import { emitter } from "../../core/emitter.js";
import { keepOwn, recallOwn } from "../../core/user_data.js";

const STOPS_MAX = 20;
const HOUR_MS = 3_600_000;

let stops = recallOwn("trip", []).filter(
  ({ point_id: id, startMs, endMs }) => typeof id === "string" && Number.isFinite(startMs) && Number.isFinite(endMs),
);
const changed = emitter();

/** Return the stops: `{point_id, startMs, endMs}`. */
export const draftStops = () => stops;

/** Call `listener` when stops have changed. */
export const onDraft = changed.subscribe;

/** Append a stop. The default window is one hour, one hour after the previous stop. */
export function addStop({ point_id: pointId, startMs = null, endMs = null }, nowMs = Date.now()) {
  if (stops.length >= STOPS_MAX) return;
  const quarter = 15 * 60_000;
  const after = stops.length === 0 ? Math.ceil(nowMs / quarter) * quarter : stops.at(-1).endMs;
  const start = startMs ?? after + HOUR_MS;
  setStops([...stops, { point_id: pointId, startMs: start, endMs: endMs ?? start + HOUR_MS }]);
}

/** Change a stop. */
export const changeStop = (at, values) =>
  setStops(stops.map((stop, other) => (other === at ? { ...stop, ...values } : stop)));

/** Remove a stop. */
export const removeStop = (at) => setStops(stops.filter((_, other) => other !== at));

/** Swap the points of a stop and its neighbour (`by`: -1 or 1); the windows stay in order. */
export function moveStop(at, by) {
  const to = at + by;
  if (to < 0 || to >= stops.length) return;
  const moved = stops.map((stop) => ({ ...stop }));
  [moved[at].point_id, moved[to].point_id] = [moved[to].point_id, moved[at].point_id];
  setStops(moved);
}

/** Replace all stops. */
export function setStops(next) {
  stops = next;
  keepOwn("trip", stops);
  changed.emit();
}

/** Return the index of the first stop that begins before the previous one ends, or -1. */
export const firstOverlap = () => stops.findIndex((stop, at) => at > 0 && stop.startMs < stops[at - 1].endMs);
