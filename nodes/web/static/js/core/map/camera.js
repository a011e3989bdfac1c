// The part of the world that the map shows. It lasts as long as the page, so the map is as the user has left it.

import { emitter } from "../emitter.js";
import { showAround } from "../point_store.js";
import { fitting, projection } from "./projection.js";

const NEAREST = 400_000; // pixels per degree: a metre is 3.6 px
const FARTHEST = 2;
const MOVE_MS = 260;

/** `pixels`: per degree of latitude. `size`: of the picture. `isSet`: whether the map has had its first view. */
export const camera = { center: { lat: 0, lon: 0 }, pixels: 1, size: { width: 0, height: 0 }, isSet: false };

const moved = emitter();
let animation = null;

/** Call `listener` when the camera has changed. Only the map is drawn then, because that happens for every frame. */
export const onCamera = moved.subscribe;

/** Change members of the camera. */
export function setCamera(values) {
  Object.assign(camera, values);
  moved.emit();
}

/** Return the present projection. */
export const presentView = () => projection(camera.center, camera.pixels, camera.size);

const allowedScale = (pixels) => Math.min(NEAREST, Math.max(FARTHEST, pixels));

const between = (from, to, part) => ({
  lat: from.lat + (to.lat - from.lat) * part,
  lon: from.lon + (to.lon - from.lon) * part,
});

function moveTo(center, wantedPixels, isAnimated) {
  cancelAnimationFrame(animation);
  showAround(center);
  const pixels = allowedScale(wantedPixels);
  if (!isAnimated || matchMedia("(prefers-reduced-motion: reduce)").matches) return setCamera({ center, pixels });
  const from = { ...camera };
  const begunMs = performance.now();
  function step(nowMs) {
    const part = Math.min(1, (nowMs - begunMs) / MOVE_MS);
    const eased = 1 - (1 - part) ** 3;
    setCamera({ center: between(from.center, center, eased), pixels: from.pixels * (pixels / from.pixels) ** eased });
    if (part < 1) animation = requestAnimationFrame(step);
  }
  animation = requestAnimationFrame(step);
}

/** Move to a place, and zoom in to at least `pixels`. */
export const approach = (place, pixels, isAnimated = true) =>
  moveTo(place, Math.max(camera.pixels, pixels), isAnimated);

/** Zoom by a factor. The place at the pixel `x`, `y` stays where it is. */
export function zoom(factor, x = camera.size.width / 2, y = camera.size.height / 2, isAnimated = true) {
  const view = presentView();
  const pixels = allowedScale(camera.pixels * factor);
  const fixedPlace = { lat: view.lat(y), lon: view.lon(x) };
  moveTo(between(camera.center, fixedPlace, 1 - camera.pixels / pixels), pixels, isAnimated);
}

/** Move by some pixels. */
export function pan(dx, dy, isAnimated = false) {
  const view = presentView();
  const { width, height } = camera.size;
  moveTo({ lat: view.lat(height / 2 + dy), lon: view.lon(width / 2 + dx) }, camera.pixels, isAnimated);
}

/** Show all of these points and groups. */
export function fit(points, isAnimated = true) {
  const { center, pixels } = fitting(points.flatMap(extentOf), camera.size);
  moveTo(center, pixels, isAnimated);
}

/** Zoom in on the points and groups of a cluster. */
export function zoomInto(points) {
  const { center, pixels } = fitting(points.flatMap(extentOf), camera.size, 90);
  moveTo(center, Math.max(pixels, camera.pixels * 1.8), true);
}

/** Return the place of a point, or two corners around those of a group. */
function extentOf({ location, count = 1, span = 0 }) {
  const reach = count > 1 ? span / 2 : 0;
  return [-reach, reach].map((by) => ({ lat: location.lat + by, lon: location.lon + by }));
}
