// A chart with its keys, and a table of its values for screen readers.

import "../../core/ui/page_parts.js";
import { h } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../core/i18n.js";
import { isDark } from "../../core/settings.js";
import { emptyText } from "../../core/ui/elements.js";
import { drawPlot, loadUplot } from "./plot.js";

const TABLE_ROWS = 100;

/**
 * The chart. `data` is `[xs, ...ys]`; `xs` ascend, and are ms with `isTime`; null in `ys` is a missing value. A series is
 * `{label, kind, color, dashed, fill}`; `kind`: bars, line or steps; `color`: a variable of theme.css.
 */
export function Chart({
  label,
  series,
  data,
  formatX = String,
  formatY = String,
  formatTip = formatX,
  isTime = false,
  height = 220,
}) {
  const picture = useRef(null);
  const width = useWidth(picture);
  const [library, setLibrary] = useState({ uPlot: null, hasFailed: false });
  const [pointed, setPointed] = useState(null);
  const [xs, ...columns] = data;
  const content = JSON.stringify([series, data]);

  useLayoutEffect(() => {
    loadUplot().then(
      (uPlot) => setLibrary({ uPlot }),
      () => setLibrary({ hasFailed: true }),
    );
  }, []);
  useLayoutEffect(() => {
    if (!library.uPlot || width === 0 || xs.length === 0) return undefined;
    const plot = drawPlot(
      library.uPlot,
      picture.current,
      { series, data, formatX, formatY, isTime, height },
      setPointed,
    );
    return () => plot.destroy();
  }, [library, width, content, isDark()]);

  const valueText = (column, index) => ((column[index] ?? null) === null ? "–" : formatY(column[index]));
  const isPointed = xs[pointed] !== undefined;
  const keys = series.map((each, at) => seriesKey(each, isPointed && valueText(columns[at], pointed)));
  const rowOf = (index) => [formatTip(xs[index]), ...columns.map((column) => valueText(column, index))];
  const table = useMemo(() => valueTable(label, series, sampled(xs).map(rowOf)), [content]);
  const pictureProps = { ref: picture, role: "img", "aria-label": label, style: { height: `${height}px` } };
  return h(
    "div",
    { class: "plot" },
    h("div", pictureProps, library.hasFailed && emptyText(t("problem.unreachable"))),
    h(
      "p",
      { class: "plot-keys", "aria-hidden": "true" },
      keys,
      h("b", { class: "pointed" }, isPointed && formatTip(xs[pointed])),
    ),
    h("div", { class: "hidden" }, table),
  );
}

/** Return the width of an element, which is 0 until it is measured, and while it is hidden. */
function useWidth(element) {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setWidth(element.current?.clientWidth ?? 0));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return width;
}

function seriesKey({ label, kind, dashed, color = "accent" }, value) {
  const look = kind === "bars" ? "bars-key" : dashed ? "dashed" : null;
  return h("span", {}, h("i", { class: look, style: { color: `var(--${color})` } }), label, h("b", {}, value));
}

/** Return evenly spread indexes of a list, so that the table has a bearable length. */
const sampled = (xs) => [...xs.keys()].filter((index) => index % Math.ceil(xs.length / TABLE_ROWS) === 0);

function valueTable(label, series, rows) {
  const heads = series.map((each) => h("th", { scope: "col" }, each.label));
  const row = ([x, ...values]) =>
    h(
      "tr",
      {},
      h("th", { scope: "row" }, x),
      values.map((value) => h("td", {}, value)),
    );
  return h("table", { "aria-label": label }, h("tr", {}, h("td"), heads), rows.map(row));
}
