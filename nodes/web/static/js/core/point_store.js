// Store of the charging points: all, or those of the page's scope. It is filled from the API and updated by events; the
// newest version of a point wins.

import { get } from "./api.js";
import { onPointHeard } from "./broker.js";
import { connection } from "./connection.js";
import { emitter } from "./emitter.js";
import { onEvent, onReconnect, watchPoints } from "./event_stream.js";
import { isLocal, onScope } from "./scope.js";
import { now } from "./server_time.js";
import { withShownStatus } from "./status.js";
import { zoneOf } from "./zones.js";

const PAGE = 1_000;
const PAGES_MAX = 20;
const NEAREST = 200;
const ANYWHERE_M = 20_100_000;
const PAN_MS = 400; // read points once the map has not moved for this long
const DEBOUNCE_MS = 150; // one change often causes several events
const SINGLE_READS_MAX = 12; // with more changed points, read the whole list
const POLL_MS = 30_000; // windows begin and end without an event
const POLL_PER_POINT_MS = 20;

const known = new Map();
const retired = new Map(); // kept for their names in a driver's history
const companies = new Map();
const changed = emitter();
let changedIds = new Set();
// biome-ignore lint/correctness/noUnusedVariables: `??=` reads it
let readTimer = null;
let announced = new Set();
// biome-ignore lint/correctness/noUnusedVariables: `??=` reads it
let frameTimer = null;
let refreshing = null;
let center = null; // of the points that are read, if not all are
let panTimer = null;
const named = new Set(); // ids that a view has asked for, which may be anywhere

/** All points in order of id, the retired ones, or one of either. */
export const points = {
  all: () => [...known.values()],
  retired: () => [...retired.values()],
  get: (id) => known.get(id) ?? retired.get(id) ?? readNamed(id),
  count: () => known.size,
  isLoaded: false,
  asOfMs: null,
  isIncomplete: false, // whether the nodes could not search all of the area
};

/** Have the points around a place, if not all are read. */
export function showAround({ lat, lon }) {
  clearTimeout(panTimer);
  panTimer = setTimeout(async () => {
    if (!isLocal()) return;
    await refreshing;
    center = { lat, lon };
    refreshPoints();
  }, PAN_MS);
}

/** Read a point outside the map's area, once. It is announced when it has arrived. */
function readNamed(id) {
  if (!isLocal() || !id || named.has(id)) return undefined;
  named.add(id);
  get(`/v1/points/${id}`).then(storePoint, () => {});
  return undefined;
}

/** Return the name of a point, or else its id. */
export const nameOfPoint = (id) => points.get(id)?.name ?? id;

/** Return the time zone of a point by its id. */
export const zoneAt = (id) => zoneOf(points.get(id));

/** Return the name of a node's company, or else the node's id. */
export const companyOf = (node) => companies.get(node) ?? node;

/** Call `listener` with the set of changed ids, at most every 16 ms. */
export const onPoints = changed.subscribe;

/** Start to update the store. */
export function followPoints() {
  onReconnect(refreshPoints);
  onEvent(handleEvent);
  onScope(async () => {
    await refreshing;
    refreshPoints();
  });
  onPointHeard(handleBrokerPoint);
  const poll = async () => {
    if (!document.hidden && connection.state !== "away") await refreshPoints();
    setTimeout(poll, POLL_MS + POLL_PER_POINT_MS * known.size);
  };
  setTimeout(poll, POLL_MS);
}

/** Read all points. */
export function refreshPoints() {
  refreshing ??= readAll().finally(() => (refreshing = null));
  return refreshing;
}

/** Read one point from the node that owns it. */
export async function refreshPoint(id) {
  storePoint(await get(`/v1/points/${id}?fresh=true`));
}

/** Store a point unless a newer version is known. */
export function storePoint(point) {
  const before = known.get(point.id) ?? retired.get(point.id);
  if (before !== undefined && isOlder(point, before)) return;
  (point.retired_ms ? known : retired).delete(point.id);
  (point.retired_ms ? retired : known).set(point.id, withShownStatus(point));
  companies.set(point.node, point.company);
  announce(point.id);
}

async function readAll() {
  const listed = new Set();
  try {
    const filter = isLocal() ? await aroundCenter() : null;
    let cursor = null;
    let isIncomplete = false;
    for (let page = 0; page < PAGES_MAX; page += 1) {
      const found = await get("/v1/points", filter ?? { limit: PAGE, cursor, with_retired: true });
      for (const item of found.items) {
        listed.add(item.id);
        storePoint(item);
      }
      isIncomplete ||= found.missing?.length > 0;
      cursor = found.next_cursor;
      if (cursor === null || filter !== null) break;
    }
    points.isIncomplete = isIncomplete;
    watchPoints("map", filter === null ? [] : [...listed]);
  } catch {
    return; // the connection's state is shown elsewhere; the next connection reads again
  }
  for (const id of known.keys()) {
    if (!listed.has(id) && !(isLocal() && named.has(id))) {
      known.delete(id);
      announce(id);
    }
  }
  points.isLoaded = true;
  points.asOfMs = now();
  announce(null);
}

/** Return the search for the nearest points. The first one begins at a point of the page's own node. */
async function aroundCenter() {
  if (center === null) {
    const { items } = await get("/v1/points", { node: connection.node, limit: NEAREST });
    center = items.map(({ location }) => location).find(({ lat }) => lat !== null) ?? { lat: 0, lon: 0 };
  }
  const lat = Math.max(-90, Math.min(90, center.lat));
  const lon = center.lon - 360 * Math.round(center.lon / 360);
  return { near: `${lat.toFixed(5)},${lon.toFixed(5)}`, radius_m: ANYWHERE_M, limit: NEAREST };
}

function handleEvent({ type, node, subject, data }) {
  points.asOfMs = now();
  if (type === "point.availability") {
    storePoint({ ...data.data, node, witness: [data.epoch, data.pointseq], stale: false });
  } else if (type === "node.state") {
    if (!isLocal() || points.all().some((point) => point.node === node)) refreshPoints();
  } else if (/^(point|reservation|session)\./.test(type)) {
    changedIds.add(subject);
    readTimer ??= setTimeout(readChanged, DEBOUNCE_MS);
  }
}

/**
 * Store a point from the broker. A retained message may be of a point that no longer exists: the API's list takes
 * precedence.
 */
function handleBrokerPoint({ point, isRetained }) {
  if (isRetained && points.isLoaded) return;
  points.asOfMs = now();
  storePoint(point);
}

async function readChanged() {
  const ids = changedIds;
  changedIds = new Set();
  readTimer = null;
  if (ids.size > SINGLE_READS_MAX) {
    await refreshPoints();
    return;
  }
  await Promise.allSettled([...ids].map(async (id) => storePoint(await get(`/v1/points/${id}`))));
}

function announce(id) {
  if (id !== null) announced.add(id);
  frameTimer ??= setTimeout(() => {
    const ids = announced;
    announced = new Set();
    frameTimer = null;
    changed.emit(ids);
  }, 16);
}

function isOlder(a, b) {
  const [aEpoch, aSeq] = a.witness;
  const [bEpoch, bSeq] = b.witness;
  if (aEpoch !== bEpoch) return aEpoch < bEpoch;
  if (aSeq !== bSeq) return aSeq < bSeq;
  return a.as_of_ms < b.as_of_ms && a.status !== "UNKNOWN" && b.status !== "UNKNOWN";
}
