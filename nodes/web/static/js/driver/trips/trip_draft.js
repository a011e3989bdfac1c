// Draft of a trip: its stops in order, stored in the browser until the trip is reserved or discarded.

import { onOutbox } from "../../core/outbox.js";
import { now } from "../../core/server_time.js";
import { redraw } from "../../core/store.js";
import { keepOwn, recallOwn } from "../../core/user_data.js";
import { presentStart } from "../start_now.js";

const STOPS_MAX = 20;
const HOUR_MS = 3_600_000;

const isValid = ({ point_id: id, startMs, endMs }) =>
  typeof id === "string" && Number.isFinite(startMs) && Number.isFinite(endMs);
const storedStops = () => recallOwn("trip", []).filter(isValid);

let stops = storedStops();

// All tabs show one draft, so that none of them overwrites a stop that another has added.
addEventListener("storage", () => {
  if (JSON.stringify(storedStops()) === JSON.stringify(stops)) return;
  stops = storedStops();
  redraw();
});

// A trip may turn out to be reserved long after its press, also in another view or after a reload.
onOutbox(({ kind, state, body }) => {
  const isWanted = (stop, at) =>
    stop.point_id === body.stops[at].point_id && (stop.isNow || stop.startMs === body.stops[at].start_ms);
  if (kind === "trip" && state === "done" && stops.length === body.stops.length && stops.every(isWanted)) setStops([]);
});

/** Return the stops: `{point_id, startMs, endMs, isNow}`. A stop that changes becomes another object. */
export const draftStops = () => stops;

/** Append a stop. The default window is one hour, one hour after the previous stop. */
export function addStop({ point_id: pointId, startMs = null, endMs = null, isNow = false }) {
  if (stops.length >= STOPS_MAX) return;
  const quarter = 15 * 60_000;
  const after = stops.length === 0 ? Math.ceil(now() / quarter) * quarter : stops.at(-1).endMs;
  const start = startMs ?? after + HOUR_MS;
  setStops([...stops, { point_id: pointId, startMs: start, endMs: endMs ?? start + HOUR_MS, isNow }]);
}

/** Change a stop. */
export const changeStop = (at, values) =>
  setStops(stops.map((stop, other) => (other === at ? { ...stop, ...values } : stop)));

/** Remove a stop. */
export const removeStop = (at) => setStops(stops.filter((_, other) => other !== at));

/** Swap the points of a stop and its neighbour (`by`: -1 or 1); the windows stay in order. */
export function moveStop(at, by) {
  const to = at + by;
  const moved = stops.map((stop) => ({ ...stop }));
  [moved[at].point_id, moved[to].point_id] = [moved[to].point_id, moved[at].point_id];
  setStops(moved);
}

/** Give a stop another window, and move the later stops as far as they would overlap. */
export function postponeStop(at, [startMs, endMs]) {
  const moved = stops.with(at, { point_id: stops[at].point_id, startMs, endMs });
  for (let next = at + 1; next < moved.length; next += 1) {
    const lateMs = moved[next - 1].endMs - moved[next].startMs;
    if (lateMs > 0) moved[next] = shifted(moved[next], lateMs);
  }
  setStops(moved);
}

/** Move the stops whose start was chosen as "now" to the present. */
export function catchUpStops() {
  const lateMs = (stop) => presentStart(stop) - stop.startMs;
  if (stops.some(lateMs)) setStops(stops.map((stop) => (lateMs(stop) ? shifted(stop, lateMs(stop)) : stop)));
}

const shifted = (stop, byMs) => ({ ...stop, startMs: stop.startMs + byMs, endMs: stop.endMs + byMs });

/** Replace all stops. */
export function setStops(next) {
  stops = next;
  keepOwn("trip", stops);
  redraw();
}

/** Whether a stop begins before the previous one ends. */
export const overlapsPrevious = (at) => at > 0 && stops[at].startMs < stops[at - 1].endMs;
