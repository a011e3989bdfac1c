// Marks of points and clusters on the map, and their labels: names of points if few are visible, else the districts of
// clusters. A mark stands for a shape: `{key, x, y, items}`, whose items are `{point, x, y}`.

import { h } from "preact";
import { t } from "../i18n.js";
import { mayUse } from "../identity.js";
import { STATUSES, shown } from "../status.js";
import { mark } from "../ui/status_marks.js";
import { clusters } from "./projection.js";

const CLUSTER_PX = 60;
const NAMED_MAX = 26; // with more marks in sight, only clusters have labels

/** Return the shapes of items. The points with the `singleIds` are in no cluster. */
export function shapesOf(items, singleIds) {
  const isSingle = ({ point }) => singleIds.has(point.id);
  const singles = items.filter(isSingle).map((item) => ({ items: [item], x: item.x, y: item.y }));
  const others = items.filter((item) => !isSingle(item));
  return [...clusters(others, CLUSTER_PX), ...singles].map((shape) => ({ ...shape, key: keyOf(shape) }));
}

/** Return the key that identifies a shape between two drawings: the id of its point, or of its first one. */
function keyOf({ items }) {
  const [firstId] = items.map(({ point }) => point.id).sort();
  return items.length === 1 ? firstId : `+${firstId}`;
}

/** Whether a shape is one point. The `point` of an item may also be a group of points that the page doesn't hold. */
export const isPoint = ({ items }) => items.length === 1 && items[0].point.count === undefined;

/** Return the number of points that a shape stands for. */
const sizeOf = ({ items }) => items.reduce((sum, { point }) => sum + (point.count ?? 1), 0);

/** Return the points of a shape that the page holds, and whose statuses are therefore known. */
const heldPoints = ({ items }) => items.map(({ point }) => point).filter(({ count }) => count === undefined);

/** Return the mark of a shape. `stopIds` are the points of a trip, in order. */
export function markOf(shape, selectedId, stopIds) {
  const { key, x, y } = shape;
  const transform = `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
  const props = { key, "data-key": key, tabindex: -1, role: "button", transform };
  if (!isPoint(shape)) return clusterMark(shape, props);
  return pointMark(shape.items[0].point, key === selectedId, stopIds.indexOf(key) + 1, props);
}

/** `stop`: the point's number in the trip, or 0. */
function pointMark(point, isSelected, stop, props) {
  const name = stop > 0 ? `${stop}. ${point.name}` : point.name;
  const state = t(mayUse(point) ? `status.${shown(point.status)}` : "list.no_agreement");
  const look = `point${isSelected ? " selected" : ""}${point.stale || !mayUse(point) ? " stale" : ""}`;
  return h(
    "g",
    { ...props, class: look, "aria-label": `${name}: ${state}` },
    h("circle", { r: 20, class: "ring" }),
    mark(point.status),
    stop > 0 &&
      h("g", { class: "number" }, h("circle", { cx: 11, cy: -11, r: 9 }), h("text", { x: 11, y: -7.5 }, stop)),
  );
}

/** Return how many points a cluster has, and how many of them are free, if that is known. */
export function clusterName(shape) {
  const held = heldPoints(shape);
  const free = held.filter(({ status }) => status === "AVAILABLE").length;
  return t(held.length === sizeOf(shape) ? "map.cluster" : "map.group", { n: sizeOf(shape), free });
}

/** A cluster shows the number of its points, in a ring with the share of each status, as far as that is known. */
function clusterMark(shape, props) {
  const size = sizeOf(shape);
  const held = heldPoints(shape);
  const r = radius(size);
  return h(
    "g",
    { ...props, class: "cluster", "aria-label": clusterName(shape) },
    h("circle", { r: r + 4, class: "disc" }),
    held.length < size && h("circle", { r, class: "rest" }),
    arcs(held, size, r),
    h("text", { y: 5 }, size < 10_000 ? size : `${Math.round(size / 1000)}k`),
  );
}

function arcs(points, size, r) {
  const around = 2 * Math.PI * r;
  let offset = 0;
  return STATUSES.map((status) => {
    const count = points.filter((point) => shown(point.status) === status).length;
    if (count === 0) return null;
    const length = (count / size) * around;
    const gap = count < size ? 2 : 0;
    const dashes = { "stroke-dasharray": `${Math.max(0.1, length - gap)} ${around}`, "stroke-dashoffset": -offset };
    offset += length;
    return h("circle", { r, class: `arc ${status}`, transform: "rotate(-90)", ...dashes });
  });
}

/** Return the labels that overlap nothing; those of larger clusters are placed first. */
export function labels(shapes, width, selectedId) {
  const reach = (shape) => (isPoint(shape) ? 13 : radius(sizeOf(shape)) + 4);
  const taken = shapes.map((shape) => box(shape.x, shape.y, reach(shape), reach(shape)));
  const texts = [];
  for (const shape of shapes.toSorted((a, b) => sizeOf(b) - sizeOf(a))) {
    const name = nameOf(shape, shapes.length);
    if (name === null) continue;
    const halfWidth = name.length * 3.4 + 6;
    const x = Math.min(width - halfWidth, Math.max(halfWidth, shape.x));
    const y = shape.y + labelOffset(shape, selectedId);
    const place = box(x, y - 4, halfWidth, 8);
    if (taken.some((other) => overlap(other, place))) continue;
    taken.push(place);
    texts.push(h("text", { key: shape.key, x: x.toFixed(1), y: y.toFixed(1) }, name));
  }
  return h("g", { class: "districts", "aria-hidden": "true" }, texts);
}

/** Return how far below a shape's centre its label is. */
function labelOffset(shape, selectedId) {
  if (!isPoint(shape)) return radius(sizeOf(shape)) + 19;
  return shape.key === selectedId ? 36 : 27;
}

/** Return the radius of a cluster's ring in pixels. */
const radius = (count) => Math.min(25, 15.5 + Math.sqrt(count) * 1.7);

/** Return a point's name, or the most frequent district in a cluster. */
function nameOf({ items }, count) {
  if (isPoint({ items })) return count <= NAMED_MAX ? items[0].point.name : null;
  const counts = new Map();
  for (const { point } of items) {
    const name = districtOf(point.location.address);
    if (name !== null) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0] ?? null;
}

/** The last part of an address: "Av. Sete de Setembro 120, Barra" -> "Barra"; null if there is only one part. */
function districtOf(address) {
  const parts = (address ?? "").split(/,| - | · /).map((part) => part.trim());
  const last = parts.at(-1);
  return parts.length > 1 && last.length > 2 && last.length < 30 && !/\d/.test(last) ? last : null;
}

const box = (x, y, halfWidth, halfHeight) => [x - halfWidth, y - halfHeight, x + halfWidth, y + halfHeight];
const overlap = (a, b) => a[0] < b[2] && b[0] < a[2] && a[1] < b[3] && b[1] < a[3];
