// Graticule of the map: lines of latitude and longitude at round degrees.

import { keyed, s, setProp, setProps, setText } from "../dom.js";
import { decimal } from "../format.js";
import { t } from "../i18n.js";
import { multiples, roundUp } from "./projection.js";

const GRID_PX = 130;

/** Draw the lines into a group. `at`: the projection; `size`: of the picture in pixels. */
export function drawGraticule(lines, at, { width, height }) {
  const step = roundUp(GRID_PX / at.pixels);
  const digits = Math.max(0, Math.ceil(-Math.log10(step) - 1e-9));
  const rows = multiples(Math.max(-90, at.lat(height - 34)), Math.min(90, at.lat(0)), step).map((lat) => ({
    key: `y${lat.toFixed(6)}`,
    d: `M0 ${at.y(lat)}H${width}`,
    x: 8,
    y: at.y(lat) - 5,
    text: `${decimal(Math.abs(lat), digits)}°${lat < 0 ? "S" : "N"}`,
  }));
  const columns = multiples(
    Math.max(-180, at.lon(0)),
    Math.min(180, at.lon(width)),
    step / at.squeeze > step * 1.9 ? step * 2 : step,
  ).map((lon) => ({
    key: `x${lon.toFixed(6)}`,
    d: `M${at.x(lon)} 0V${height}`,
    x: at.x(lon) + 5,
    y: 16,
    text: `${decimal(Math.abs(lon), digits)}°${lon < 0 ? t("west") : t("east")}`,
  }));
  keyed(
    lines,
    [...rows, ...columns],
    (line) => line.key,
    () => s("g", {}, s("path"), s("text")),
    (group, line) => {
      setProp(group.firstChild, "d", line.d);
      setProps(group.lastChild, { x: line.x, y: line.y });
      setText(group.lastChild, line.text);
    },
  );
}
