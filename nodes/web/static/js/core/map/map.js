// Map of the points by latitude and longitude. Pan and zoom by pointer, wheel, touch and keyboard.

import { h } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { distance } from "../format.js";
import { t } from "../i18n.js";
import { STATUSES, shown } from "../status.js";
import { useRedraw } from "../ui/hooks.js";
import { iconButton } from "../ui/icons.js";
import { badge } from "../ui/status_marks.js";
import { approach, camera, fit, onCamera, presentView, setCamera, zoom, zoomInto } from "./camera.js";
import { graticule } from "./graticule.js";
import { handleKey, useGestures } from "./input.js";
import { clusterName, isPoint, labels, markOf, shapesOf } from "./marks.js";
import { roundUp } from "./projection.js";
import { useStreets } from "./streets_switch.js";

const LAND_PX = 58; // maximum radius; smaller on a narrow map
const SELECTED_PIXELS = 9_000;
const SCALE_PX = 110;
const TIP_HALF_PX = 110;

const hasPosition = ({ location }) => location.lat !== null && location.lon !== null;

/**
 * The map. Points without a position are left out. `isComplete`: whether all points are loaded. `groups` stand for
 * further points, as `groupsWithout` returns them. The map moves to the `selected` point. `stops` are the points of a
 * trip, and `you` is the user's position or null. `onPick(point)` is called for a chosen point.
 */
export function PointMap(props) {
  const { isComplete, groups, selected, onPick } = props;
  const points = useMemo(() => props.points.filter(hasPosition), [props.points]);
  const element = useCamera(points, isComplete, selected);
  const isReady = camera.isSet && camera.size.width > 0;
  const streets = useStreets(isReady);
  const [tipKey, setTipKey] = useState(null);
  // A tip comes and goes with the pointer, so the picture is calculated only for new props or another camera.
  const { shapes, layers } = useMemo(
    () => (isReady ? pictureOf({ ...props, points }) : { shapes: [], layers: null }),
    [props, isReady, camera.center, camera.pixels, camera.size],
  );

  function choose(shape) {
    if (isPoint(shape)) onPick(shape.items[0].point);
    else zoomInto(shape.items.map(({ point }) => point));
  }

  const fitAll = () => fit([...points, ...groups]);
  const gestures = useGestures({ shapes, choose, showTip: (shape) => setTipKey(shape?.key) });
  const viewBox = isReady ? `0 0 ${camera.size.width} ${camera.size.height}` : null;
  const onKeyDown = (event) => handleKey(event, { shapes, choose, fitAll });
  const named = { role: "group", "aria-label": t("map.title"), "aria-describedby": "map-keys" };
  return h(
    "div",
    { ref: element, class: "map", tabindex: 0, ...named, onKeyDown },
    streets.tiles,
    h("svg", { class: "picture", viewBox, role: "group", "aria-label": t("map.points"), ...gestures }, layers),
    !camera.isSet && isComplete && h("p", { class: "empty" }, t("map.empty")),
    h(Tip, { shape: shapes.find(({ key }) => key === tipKey) }),
    isReady && h(Scale),
    h(Legend, { points }),
    camera.isSet && h(ZoomButtons, { fitAll }),
    h("p", { id: "map-keys", class: "hidden" }, t("map.keys")),
    camera.isSet && [streets.button, streets.credit],
  );
}

/** Follow the camera, and direct it at the selected point. Returns the ref for the element whose size the camera has. */
function useCamera(points, isComplete, selected) {
  const element = useRef(null);
  const redraw = useRedraw();
  const target = selected && hasPosition(selected) ? selected.location : null;
  useLayoutEffect(() => onCamera(redraw), []);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => setCamera({ size: contentRect }));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (camera.isSet && target) approach(target, SELECTED_PIXELS);
  }, [selected?.id]);
  // The first view is of the selected point, or else of all points. It waits until they are loaded and the map has a size.
  useLayoutEffect(() => {
    if (camera.isSet || camera.size.width === 0 || points.length === 0 || !isComplete) return;
    setCamera({ isSet: true });
    if (target) approach(target, SELECTED_PIXELS, false);
    else fit(points, false);
  });
  return element;
}

/** Return the `layers` of the picture, and the `shapes` of its marks. */
function pictureOf({ points, groups, selected, stops, you }) {
  const view = presentView();
  const { width, height } = camera.size;
  const pixelOf = ({ lat, lon }) => `${view.x(lon)} ${view.y(lat)}`;
  const sight = LAND_PX + 2;
  const smallGroups = groups.filter(({ span }) => span * view.pixels < Math.min(width, height)); // else their places say little
  const placed = [...points, ...smallGroups]
    .map((point) => ({ point, x: view.x(point.location.lon), y: view.y(point.location.lat) }))
    .filter(({ x, y }) => x > -sight && y > -sight && x < width + sight && y < height + sight);
  const stopIds = stops.map(({ id }) => id);
  const shapes = shapesOf(placed, new Set([selected?.id, ...stopIds]));
  const route = stops.filter(hasPosition).map(({ location }) => pixelOf(location));
  const position = [h("circle", { r: 16, class: "halo" }), h("circle", { r: 6 })];
  const layers = [
    land(placed, width),
    graticule(view, camera.size),
    route.length > 1 && h("path", { class: "route", d: `M${route.join("L")}` }),
    you && h("g", { class: "me", transform: `translate(${pixelOf(you)})` }, position),
    h(
      "g",
      { class: "marks" },
      shapes.map((shape) => markOf(shape, selected?.id, stopIds)),
    ),
    labels(shapes, width, selected?.id),
  ];
  return { shapes, layers };
}

/** Return a shaded area around the points, in place of land. */
function land(placed, width) {
  const r = Math.min(LAND_PX, width * 0.09);
  const circle = ({ point, x, y }) => h("circle", { key: point.id, r, cx: x.toFixed(1), cy: y.toFixed(1) });
  return h("g", { class: "land" }, placed.map(circle));
}

function Tip({ shape }) {
  if (shape === undefined) return null;
  const [{ point }] = shape.items;
  const left = Math.min(camera.size.width - TIP_HALF_PX, Math.max(TIP_HALF_PX, shape.x));
  return h(
    "div",
    { class: "tip", role: "presentation", style: { left: `${left}px`, top: `${shape.y - 26}px` } },
    isPoint(shape) && h("strong", {}, point.name),
    h("span", {}, isPoint(shape) ? t(`status.${shown(point.status)}`) : clusterName(shape)),
  );
}

function Scale() {
  const { metresPerPixel } = presentView();
  const metres = roundUp((SCALE_PX * metresPerPixel) / 2.5);
  const bar = h("span", { class: "bar", style: { width: `${metres / metresPerPixel}px` } });
  return h("div", { class: "scale", "aria-hidden": "true" }, bar, h("span", {}, distance(metres)));
}

function Legend({ points }) {
  const present = new Set(points.map((point) => shown(point.status)));
  const item = (status) => present.has(status) && h("li", {}, badge(status), t(`status.${status}`));
  return present.size > 0 && h("ul", { class: "legend", "aria-label": t("map.legend") }, STATUSES.map(item));
}

function ZoomButtons({ fitAll }) {
  const button = (symbol, label, onClick) => iconButton(symbol, label, onClick, { class: null });
  return h(
    "div",
    { class: "zoom" },
    button("plus", t("map.nearer"), () => zoom(2)),
    button("minus", t("map.farther"), () => zoom(0.5)),
    button("fit", t("map.all"), fitAll),
  );
}
