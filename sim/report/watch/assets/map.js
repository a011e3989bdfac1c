// The map of a run's points. Points that would overlap share a mark, which shows their states as a pie.

import { clusters, fitting, projection, roundUp } from "../../../../nodes/web/static/js/core/map/projection.js";
import { h, needsRedraw, s, setChildren, setProp } from "./elements.js";
import { counted, number, sum } from "./words.js";

// The order of a place's counts, as in `Use` of occupancy.py.
export const DOUBLE_BOOKED = 0;
export const CHARGING = 1;
const OUT_OF_SERVICE = 2;
const RESERVED = 3;
export const WAITING = 4;
const STATES = ["double-booked", "charging", "out-of-service", "reserved"];
const NAMED_MAX = 16;
const LABELS_MAX = 3;

/** Return `{element, show}` for the places of a layout. */
export function createMap(places) {
  const marks = s("g");
  const highlights = s("g");
  const scale = s("g");
  const picture = s("svg", { role: "img", "aria-label": "Map of the charging points" }, marks, highlights, scale);
  const area = h("div", { class: "watch-map" }, picture);
  const legend = h("ul", { class: "watch-legend" });
  let shapes = [];
  let radius = 6;

  function arrange() {
    const size = { width: area.clientWidth, height: area.clientHeight };
    if (!needsRedraw(area, `${size.width} ${size.height}`)) return;
    const { center, pixels } = fitting(places, size, places.length > NAMED_MAX ? 22 : 48);
    const at = projection(center, pixels, size);
    radius = Math.max(5, Math.min(14, Math.min(size.width, size.height) / Math.sqrt(places.length) / 4.5));
    const items = places.map((place, index) => ({ ...place, index, x: at.x(place.lon), y: at.y(place.lat) }));
    shapes = clusters(items, 1.8 * radius);
    setProp(picture, "viewBox", `0 0 ${size.width} ${size.height}`);
    setChildren(
      marks,
      shapes.map(({ x, y }) => s("g", { transform: `translate(${x} ${y})` })),
    );
    const metres = roundUp(30 * at.metresPerPixel);
    setChildren(
      scale,
      s("path", { class: "watch-scale", d: `M10 ${size.height - 10}h${metres / at.metresPerPixel}` }),
      s("text", { x: 10, y: size.height - 15 }, metres < 1000 ? `${metres} m` : `${number(metres / 1000)} km`),
    );
  }

  function drawMark(mark, { items }, counts, isDown) {
    if (!needsRedraw(mark, `${counts} ${isDown}`)) return;
    const points = sum(items, (item) => item.points);
    const name = items.length === 1 ? items[0].name : `${number(points)} points`;
    const uses = [...STATES, "waiting"].flatMap((state, use) => (counts[use] ? `${counts[use]} ${state}` : []));
    setChildren(
      mark,
      s("title", {}, `${name}: ${uses.join(", ") || "free"}`),
      s("circle", { r: radius, class: "watch-free" }),
      slices(counts, points, radius),
      isDown && s("circle", { r: radius + 2.5, class: "watch-down" }),
      shapes.length <= NAMED_MAX && s("text", { y: radius + 21, class: "watch-middle" }, name),
    );
  }

  /** Return the rings and numbers of a mark, which lie above all marks. `labels` has the positions of the labels so far. */
  function highlight({ items, x, y }, counts, notices, labels) {
    const here = notices.filter(({ place }) => items.some(({ index }) => index === place));
    const drivers = Math.max(0, ...here.map((notice) => notice.drivers));
    const isBroken = counts[DOUBLE_BOOKED] > 0 || here.some(({ kind }) => kind === "violation");
    const parts = [];
    if (isBroken || drivers > 0) {
      parts.push(s("circle", { r: radius + 8, class: isBroken ? "watch-violation" : "watch-race" }));
      const hasRoom = labels.every((other) => Math.abs(other.x - x) > 105 || Math.abs(other.y - y) > 16);
      if (hasRoom && (isBroken || labels.length < LABELS_MAX)) {
        const broken = counts[DOUBLE_BOOKED] > 0 ? "double-booked" : "promise broken";
        const look = { y: y < 40 ? radius + 24 : -radius - 12, class: `watch-label ${isBroken ? "watch-alarm" : ""}` };
        parts.push(s("text", look, isBroken ? broken : `race of ${drivers}`));
        labels.push({ x, y });
      }
    }
    if (counts[WAITING] > 0) parts.push(waitingBadge(counts[WAITING], radius + 6));
    return parts.length > 0 && s("g", { transform: `translate(${x} ${y})` }, parts);
  }

  function drawLegend(totals, hasDown) {
    const free = sum(places, (place) => place.points) - sum(totals.slice(0, WAITING), Number);
    const entry = (symbol, text) =>
      h("li", {}, s("svg", { viewBox: "-9 -9 18 18", "aria-hidden": "true" }, symbol), text);
    const dot = (look, text) => entry(s("circle", { r: 7, class: `watch-${look}` }), text);
    const shown = [RESERVED, CHARGING, ...[OUT_OF_SERVICE, DOUBLE_BOOKED].filter((use) => totals[use] > 0)];
    setChildren(
      legend,
      dot("free", `${number(free)} free`),
      shown.map((use) => dot(STATES[use], `${number(totals[use])} ${STATES[use].replace("-of-", " of ")}`)),
      entry(waitingBadge("n", 0), counted(totals[WAITING], "driver waits", "drivers wait")),
      dot("race", "recent race"),
      hasDown && dot("down", "a point's node is down"),
      shapes.length < sum(places, (place) => place.points) &&
        h("li", {}, "Neighbouring points are drawn as one pie chart."),
    );
  }

  /** Draw the counts of each place, and their totals. `notices` are the recent ones. */
  function show(countsByPlace, totals, nodes, notices) {
    arrange();
    const isDown = (row) => nodes[row].state !== "up";
    const labels = [];
    const above = shapes.map((shape, position) => {
      const counts = totals.map((_, use) => sum(shape.items, ({ index }) => countsByPlace[index][use]));
      const hasDownOwner = shape.items.some(({ rows }) => rows.some(isDown));
      drawMark(marks.children[position], shape, counts, hasDownOwner);
      return highlight(shape, counts, notices, labels);
    });
    setChildren(highlights, above);
    drawLegend(totals, [...nodes.keys()].some(isDown));
  }

  return { element: h("div", {}, area, legend), show };
}

/** Return a slice of a pie for each state that some of a mark's points have. */
function slices(counts, points, radius) {
  const onRim = (share) => `${radius * Math.sin(2 * Math.PI * share)} ${-radius * Math.cos(2 * Math.PI * share)}`;
  return STATES.map((state, use) => {
    const from = sum(counts.slice(0, use), Number) / points;
    const share = counts[use] / points;
    if (share === 1) return s("circle", { r: radius, class: `watch-${state}` });
    const outline = `M0 0L${onRim(from)}A${radius} ${radius} 0 ${Number(share > 0.5)} 1 ${onRim(from + share)}Z`;
    return share > 0 && s("path", { d: outline, class: `watch-${state}` });
  });
}

function waitingBadge(drivers, x) {
  const width = 7 + 7 * String(drivers).length;
  return s(
    "g",
    { class: "watch-waiting" },
    s("rect", { x: x - 7, y: -7, width, height: 14, rx: 3 }),
    s("text", { x: x - 7 + width / 2, y: 4 }, String(drivers)),
  );
}
