// Marks of points and clusters on the map, and their labels: names of points if few are visible, else the districts of
// clusters. A mark is redrawn only if its look has changed.

import { needsRedraw, s, setChildren, setProps } from "../dom.js";
import { t } from "../i18n.js";
import { mayUse } from "../identity.js";
import { mark, STATUSES, shown } from "../status.js";

/** Whether a shape is one point. The `point` of an item may also be a group of points that the page doesn't hold. */
export const isPoint = ({ items }) => items.length === 1 && items[0].point.count === undefined;

/** Return the number of points that a shape stands for. */
const sizeOf = ({ items }) => items.reduce((sum, { point }) => sum + (point.count ?? 1), 0);

/** Draw a point. `stop`: its index in the trip, or -1. */
export function drawPoint(group, point, { isSelected, stop }) {
  const look = `${shown(point.status)} ${isSelected} ${stop}`;
  const name = stop >= 0 ? `${stop + 1}. ${point.name}` : point.name;
  setProps(group, {
    class: `point${isSelected ? " selected" : ""}${point.stale || !mayUse(point) ? " stale" : ""}`,
    "aria-label": `${name}: ${t(mayUse(point) ? `status.${shown(point.status)}` : "list.no_agreement")}`,
  });
  if (!needsRedraw(group, look)) return;
  setChildren(
    group,
    s("circle", { r: 20, class: "ring" }),
    mark(point.status),
    stop >= 0 &&
      s(
        "g",
        { class: "number" },
        s("circle", { cx: 11, cy: -11, r: 9 }),
        s("text", { x: 11, y: -7.5 }, String(stop + 1)),
      ),
  );
}

/** Draw a cluster: the number of points, in a ring with the share of each status, as far as that is known. */
export function drawCluster(group, shape) {
  const size = sizeOf(shape);
  const held = shape.items.filter(({ point }) => point.count === undefined);
  const counts = STATUSES.map((status) => held.filter(({ point }) => shown(point.status) === status).length);
  const label = t(held.length === size ? "map.cluster" : "map.group", { n: size, free: counts[0] });
  setProps(group, { class: "cluster", "aria-label": label });
  if (!needsRedraw(group, `${size} ${counts}`)) return;
  const r = radius(size);
  const around = 2 * Math.PI * r;
  let done = 0;
  const arcs = counts.map((count, at) => {
    const length = (count / size) * around;
    const arc =
      count > 0 &&
      s("circle", {
        r,
        class: `arc ${STATUSES[at]}`,
        "stroke-dasharray": `${Math.max(0.1, length - (count < size ? 2 : 0))} ${around}`,
        "stroke-dashoffset": -done,
        transform: "rotate(-90)",
      });
    done += length;
    return arc;
  });
  const rest = held.length < size && s("circle", { r, class: "rest" });
  const text = size < 10_000 ? String(size) : `${Math.round(size / 1000)}k`;
  setChildren(group, s("circle", { r: r + 4, class: "disc" }), rest, ...arcs, s("text", { y: 5 }, text));
}

const NAMED_MAX = 26; // with more marks in sight, only clusters have labels

/** Return `{key, text, x, y}` for the labels that overlap nothing; larger clusters are placed first. */
export function placeLabels(shapes, width, selected) {
  const reach = (shape) => (isPoint(shape) ? 13 : radius(sizeOf(shape)) + 4);
  const taken = shapes.map((shape) => box(shape.x, shape.y, reach(shape), reach(shape)));
  const placed = [];
  for (const shape of [...shapes].sort((a, b) => sizeOf(b) - sizeOf(a))) {
    const text = nameOf(shape, shapes.length);
    if (text === null) continue;
    const below = !isPoint(shape) ? radius(sizeOf(shape)) + 19 : shape.items[0].point.id === selected ? 36 : 27;
    const half = text.length * 3.4 + 6;
    const x = Math.min(width - half, Math.max(half, shape.x));
    const place = { key: keyOf(shape), text, x, y: shape.y + below, box: box(x, shape.y + below - 4, half, 8) };
    if (![...taken, ...placed.map((other) => other.box)].some((other) => overlap(other, place.box))) placed.push(place);
  }
  return placed;
}

/** Return the key that identifies a shape between two drawings: the id of its point, or of its first one. */
export function keyOf(shape) {
  return shape.items.length === 1 ? shape.items[0].point.id : `+${shape.items.map(({ point }) => point.id).sort()[0]}`;
}

/** Return the radius of a cluster's ring in pixels. */
export const radius = (count) => Math.min(25, 15.5 + Math.sqrt(count) * 1.7);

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
