// Graticule of the map: lines of latitude and longitude at round degrees.

import { h } from "preact";
import { decimal } from "../format.js";
import { t } from "../i18n.js";
import { multiples, roundUp } from "./projection.js";

const GRID_PX = 130;

/** Return the lines for a projection, and for a picture of this size in pixels. */
export function graticule(view, { width, height }) {
  const step = roundUp(GRID_PX / view.pixels);
  const digits = Math.max(0, Math.ceil(-Math.log10(step) - 1e-9));
  function line(d, x, y, degrees, side) {
    return h("g", {}, h("path", { d }), h("text", { x, y }, `${decimal(Math.abs(degrees), digits)}°${side}`));
  }
  const row = (lat) => line(`M0 ${view.y(lat)}H${width}`, 8, view.y(lat) - 5, lat, lat < 0 ? "S" : "N");
  const column = (lon) => line(`M${view.x(lon)} 0V${height}`, view.x(lon) + 5, 16, lon, t(lon < 0 ? "west" : "east"));
  const latitudes = multiples(Math.max(-90, view.lat(height - 34)), Math.min(90, view.lat(0)), step);
  const longitudeStep = view.squeeze < 1 / 1.9 ? step * 2 : step;
  const longitudes = multiples(Math.max(-180, view.lon(0)), Math.min(180, view.lon(width)), longitudeStep);
  return h("g", { class: "graticule" }, latitudes.map(row), longitudes.map(column));
}
