// The charging points in the store: all, or those of the page's scope. They are read from the API and updated by events;
// the newest version of a point wins.

import { get, query } from "./api.js";
import { broker, isConfirmed, onBroker, onPointHeard } from "./broker.js";
import { connection, onConnection } from "./connection.js";
import { emitter } from "./emitter.js";
import { onEvent, onReconnect, watchPoints } from "./event_stream.js";
import { t } from "./i18n.js";
import { followMissingNodes, markPresent, missing, onMissingNode } from "./missing_nodes.js";
import { refreshSummary, summary } from "./point_summary.js";
import { isNarrowerText, matches } from "./point_text.js";
import { isLocal, onScope } from "./scope.js";
import { now } from "./server_time.js";
import { withShownStatus } from "./status.js";
import { store } from "./store.js";
import { zoneOf } from "./zones.js";

const PAGE = 1_000;
const PAGES_MAX = 20;
export const NEAREST = 200;
const ANYWHERE_M = 20_100_000;
const REST_MS = 400; // read points once the map and the search have not changed for this long
const MISSING_RETRY_MS = 15_000;
const DEBOUNCE_MS = 150; // one change often causes several events
const SINGLE_READS_MAX = 12; // with more changed points, read the whole list
const POLL_MS = 30_000; // windows begin and end without an event
const POLL_PER_POINT_MS = 20;
const CONFIRMATION_CHECK_MS = 5_000;
const ANNOUNCE_MS = 100; // at least between two announcements, each of which draws the page

const { points: known, retiredPoints: retired } = store;
const companies = new Map();
const changed = emitter();
let changedIds = new Set();
// biome-ignore lint/correctness/noUnusedVariables: `??=` reads it
let readTimer = null;
let missingTimer = null;
let announced = new Set();
// biome-ignore lint/correctness/noUnusedVariables: `??=` reads it
let frameTimer = null;
let announcedMs = 0;
let refreshing = null;
let center = null; // of the points that are read, if not all are
let search = {}; // the filters that these are to be read with
let lastRead = { filters: {}, center, items: [], hasMore: false }; // the search that the stored points come from
let listedMs = 0; // when the last successful reading of the list began
let restTimer = null;
const named = new Set(); // ids that a view has asked for, which may be anywhere

/** Return a point as unknown while its node is missing. The stored status applies again when the node returns. */
const asKnown = (point) => (missing.has(point?.node) ? { ...point, status: "UNKNOWN" } : point);

/** All points in order of id, the retired ones, or one of either. */
export const points = {
  all: () => [...known.values()].map(asKnown),
  retired: () => [...retired.values()],
  get: (id) => asKnown(known.get(id)) ?? retired.get(id) ?? readNamed(id),
  count: () => known.size,
  isLoaded: false,
  asOfMs: null,
  hasMore: false, // whether more points match than were read
  missing: [], // the nodes whose points, or whose area, could not be searched
  hasFailed: false, // whether the last request for the list has failed
  /** Whether the nodes have yet to answer the present search. */
  isSearching: () => isLocal() && !points.hasFailed && !answersSearch(lastRead),
};

/** Have the points around a place, if not all are read. */
export function showAround({ lat, lon }) {
  center = { lat, lon };
  readAfterRest();
}

/** Have the nearest points that pass these filters of `GET /v1/points`, if not all are read. */
export function searchFor(filters) {
  if (query(filters) === query(search)) return;
  search = filters;
  readAfterRest();
}

/** Keep a stored point, even if later searches don't find it. */
export function keepPoint(id) {
  if (known.has(id)) named.add(id);
}

function readAfterRest() {
  clearTimeout(restTimer);
  restTimer = setTimeout(async () => {
    await refreshing;
    const needsNearer = lastRead.hasMore && lastRead.center !== center;
    const isAnswered = points.isLoaded && answersSearch(lastRead) && !needsNearer;
    if (isLocal() && !isAnswered) refreshPoints();
  }, REST_MS);
}

/** Whether the present search would find nothing but points of an earlier one. So most keys cause no request. */
function answersSearch({ filters, items, hasMore }) {
  if (query(filters) === query(search)) return true;
  if (!isNarrower(search, filters)) return false;
  if (!hasMore) return true;
  const onlyTextDiffers = isNarrower({ ...filters, q: search.q }, search);
  return onlyTextDiffers && items.every((point) => matches(point, search.q ?? ""));
}

/** Whether each point that passes `narrow` also passes `wide`. */
function isNarrower(narrow, wide) {
  const { q: text = "", ...others } = wide;
  const hasWords = isNarrowerText(narrow.q ?? "", text);
  return hasWords && Object.entries(others).every(([name, value]) => value === "" || value === narrow[name]);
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
export const companyOf = (node) => companies.get(node) ?? summary.companies.get(node) ?? node;

/** Return a sentence that names the companies whose points are missing or unknown; empty if there are none. */
export function missingCompaniesText() {
  const names = [...new Set([...missing, ...points.missing].map(companyOf))].sort();
  return names.length === 0 ? "" : t("list.missing", { companies: names.join(", ") });
}

/** Call `listener` with the set of changed ids, at most ten times a second. */
export const onPoints = changed.subscribe;

/** Start to update the store. */
export function followPoints() {
  onReconnect(refreshPoints);
  onEvent(handleEvent);
  followMissingNodes((node) => idsAt(node)[0]);
  onMissingNode((node) => [null, ...idsAt(node)].forEach(announce));
  onScope(async () => {
    await refreshing;
    if (!isLocal()) points.isLoaded = false; // only the nearest ones are
    announce(null);
    refreshPoints();
  });
  onPointHeard(handleBrokerPoint);
  onBroker(async () => {
    markUnconfirmed();
    await refreshing;
    if (broker.isLive && connection.state !== "away") refreshPoints(); // messages may have been missed
  });
  onConnection(markUnconfirmed);
  setInterval(markUnconfirmed, CONFIRMATION_CHECK_MS);
  const poll = async () => {
    if (!document.hidden && connection.state !== "away") await refreshPoints();
    setTimeout(poll, POLL_MS + POLL_PER_POINT_MS * known.size);
  };
  setTimeout(poll, POLL_MS);
}

const idsAt = (node) => [...known.keys()].filter((id) => known.get(id).node === node);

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
  const beganMs = now();
  const wasLocal = isLocal();
  const asked = { filters: wasLocal ? search : {}, center };
  const pages = await (wasLocal ? readNearest(asked.filters) : readPages()).catch(() => null);
  points.hasFailed = pages === null;
  announce(null);
  if (pages === null) return; // the connection's state is shown elsewhere; the next connection reads again
  const hasMore = pages.at(-1).next_cursor !== null;
  const items = pages.flatMap((page) => page.items);
  const read = { ...asked, items, hasMore };
  if (wasLocal && !answersSearch(read)) return; // superseded; `searchFor` reads again
  const listed = new Set(items.map(({ id }) => id));
  if (wasLocal) for (const item of items) storePoint(item);
  lastRead = read;
  points.hasMore = hasMore;
  points.missing = [...new Set(pages.flatMap((page) => page.missing ?? []).map(({ node }) => node))];
  clearTimeout(missingTimer); // no event says that missing points have arrived
  if (points.missing.length > 0) missingTimer = setTimeout(refreshPoints, MISSING_RETRY_MS);
  watchPoints("map", wasLocal ? [...listed] : []);
  for (const id of known.keys()) {
    if (!listed.has(id) && !(isLocal() && named.has(id))) {
      known.delete(id);
      announce(id);
    }
  }
  listedMs = beganMs;
  points.isLoaded = true;
  points.asOfMs = now();
}

/** Return the pages of all points. Each is stored at once, because the last may take long. */
async function readPages() {
  const pages = [];
  let cursor = null;
  do {
    const page = await get("/v1/points", { limit: PAGE, cursor, with_retired: true });
    for (const item of page.items) storePoint(item);
    pages.push(page);
    cursor = page.next_cursor;
  } while (cursor !== null && pages.length < PAGES_MAX);
  return pages;
}

/** Return the pages of the nearest points that pass the filters. */
async function readNearest(filters) {
  const summarised = refreshSummary().then(() => announce(null));
  const nearest = await get("/v1/points", { ...filters, ...(await aroundCenter()) });
  if (nearest.next_cursor !== null) return [nearest];
  await summarised;
  if (summary.without_location === 0) return [nearest];
  return [nearest, await get("/v1/points", { ...filters, limit: NEAREST })]; // a search by place can't find those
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
    if (!isLocal() || idsAt(node).length > 0) refreshPoints();
  } else if (/^(point|reservation|session)\./.test(type)) {
    changedIds.add(subject);
    readTimer ??= setTimeout(readChanged, DEBOUNCE_MS);
  }
}

/**
 * Store a point from the broker. A retained message may be of a point that no longer exists: the API's list takes
 * precedence, except for the status of a listed point while no server responds.
 */
function handleBrokerPoint({ point, isRetained }) {
  const isOnlySource = connection.state === "away" && known.has(point.id);
  if (isRetained && points.isLoaded && !isOnlySource) return;
  if (!isRetained) markPresent(point.node);
  points.asOfMs = now();
  storePoint(point);
}

/** Mark the points as unknown whose status the broker doesn't confirm. While a server responds, it knows better. */
function markUnconfirmed() {
  if (connection.state !== "away" || !broker.isLive) return;
  for (const point of known.values()) {
    if (point.status !== "UNKNOWN" && !isConfirmed(point, listedMs)) storePoint({ ...point, status: "UNKNOWN" });
  }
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
  frameTimer ??= setTimeout(emitAnnounced, announcedMs + ANNOUNCE_MS - performance.now());
}

function emitAnnounced() {
  const ids = announced;
  announced = new Set();
  frameTimer = null;
  announcedMs = performance.now();
  changed.emit(ids);
}

function isOlder(a, b) {
  const [aEpoch, aSeq] = a.witness;
  const [bEpoch, bSeq] = b.witness;
  if (aEpoch !== bEpoch) return aEpoch < bEpoch;
  if (aSeq !== bSeq) return aSeq < bSeq;
  return a.as_of_ms < b.as_of_ms && a.status !== "UNKNOWN" && b.status !== "UNKNOWN";
}
