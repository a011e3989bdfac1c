// Charts by uPlot, which is loaded when the first one has values.

import "../core/page_parts.js";
import { emptyText, h, setChildren, setText } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { addStyles } from "../core/lazy_view.js";

const FONT_PX = 12;
const WHOLE_STEPS = [1, 2, 3, 6, 12, 24, 50, 100, 1000];
const TABLE_ROWS = 100;
let loading = null;

/**
 * Return `{element, show(xs, ...ys), end}`. A series is `{label, kind, color, dashed, fill}`; `kind`: bars, line or steps;
 * `color`: a variable of theme.css. `xs` ascend, and are ms with `isTime`; null in `ys` is a missing value.
 * @param {{label: string, series: any[], formatX?: Function, formatY?: Function, formatTip?: Function,
 *   isTime?: boolean, height?: number}} options
 */
export function chart({
  label,
  series,
  formatX = String,
  formatY = String,
  formatTip = formatX,
  isTime = false,
  height = 220,
}) {
  const picture = h("div", { role: "img", "aria-label": label });
  const keys = series.map(({ label: name, kind = "line", dashed }) =>
    h("span", {}, h("i", { class: kind === "bars" ? "bars-key" : dashed ? "dashed" : null }), name, h("b", {})),
  );
  const pointed = h("b", { class: "pointed" });
  const values = h("div", { class: "hidden" });
  const element = h(
    "div",
    { class: "plot" },
    picture,
    h("p", { class: "plot-keys", "aria-hidden": "true" }, keys, pointed),
    values,
  );
  const bars = series.filter(({ kind }) => kind === "bars");
  let data = null;
  let plot = null;
  let isOver = false;
  picture.style.height = `${height}px`;
  for (const [at, key] of keys.entries()) {
    key.firstChild.style.color = `var(--${series[at].color ?? "accent"})`;
  }

  /** Return a colour of the present theme in a form that a canvas takes. */
  function paint(name, opacity = 1) {
    picture.style.color = `var(--${name})`;
    return getComputedStyle(picture).color.replace(/^rgb\((.*)\)$/, `rgba($1, ${opacity})`);
  }

  function seriesOptions(uPlot, each) {
    const { kind = "line", color = "accent", dashed, fill } = each;
    const stroke = () => paint(color);
    if (kind !== "bars")
      return {
        stroke,
        width: 2,
        dash: dashed ? [6, 5] : undefined,
        fill: fill ? () => paint(color, 0.15) : undefined,
        paths: kind === "steps" ? uPlot.paths.stepped({ align: 1 }) : undefined,
        points: { show: () => data[0].length === 1 },
      };
    const width = (0.76 * step()) / bars.length;
    const x0 = { unit: 1, values: () => data[0].map((x) => x + (bars.indexOf(each) - bars.length / 2) * width) };
    return {
      stroke,
      fill: stroke,
      width: 0,
      points: { show: false },
      paths: uPlot.paths.bars({ radius: 0.12, disp: { x0, size: { unit: 1, values: () => [width] } } }),
    };
  }

  const step = () => (data[0].length > 1 ? data[0][1] - data[0][0] : 1);

  function options(uPlot) {
    const axis = {
      stroke: () => paint("soft"),
      font: `${FONT_PX}px ${getComputedStyle(picture).fontFamily}`,
      ticks: { show: false },
    };
    const margin = () => (bars.length > 0 || data[0].length === 1 ? step() / 2 : 0);
    const widest = (_, texts) => 12 + 0.6 * FONT_PX * Math.max(0, ...(texts ?? []).map((text) => text.length));
    return {
      width: picture.clientWidth,
      height,
      ms: 1,
      padding: [10, 20, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
      scales: {
        x: { time: isTime, range: (_, least, most) => [least - margin(), most + margin()] },
        y: { range: (_, least, most) => [Math.min(0, least ?? 0), most > 0 ? most * 1.08 : 1] },
      },
      axes: [
        {
          ...axis,
          size: 28,
          space: 56,
          grid: { show: false },
          ...(!isTime && { incrs: WHOLE_STEPS }),
          values: (_, xs) => xs.map((x) => formatX(x)),
        },
        {
          ...axis,
          size: widest,
          space: 40,
          grid: { stroke: () => paint("rule"), width: 1 },
          values: (_, ys) => ys.map((y) => formatY(y)).map((text, at, all) => (text === all[at - 1] ? "" : text)),
        },
      ],
      series: [{}, ...series.map((each) => seriesOptions(uPlot, each))],
      hooks: { setCursor: [({ cursor }) => point(cursor.idx ?? null)] },
    };
  }

  const valueAt = (index, at) => ((data[at + 1][index] ?? null) === null ? "–" : formatY(data[at + 1][index]));

  function point(index) {
    setText(pointed, index === null ? "" : formatTip(data[0][index]));
    for (const [at, key] of keys.entries()) {
      setText(key.lastChild, index === null ? "" : valueAt(index, at));
    }
  }

  async function draw() {
    if (data === null) return;
    let uPlot;
    try {
      // @ts-expect-error: the server makes this module
      loading ??= Promise.all([import("../../vendor/uplot.js"), addStyles("vendor/uplot/uPlot.min.css")]);
      [{ default: uPlot }] = await loading;
    } catch {
      setChildren(picture, emptyText(t("problem.unreachable")));
      return;
    }
    if (isOver || picture.clientWidth === 0) return;
    plot?.destroy();
    plot = data[0].length === 0 ? null : new uPlot(options(uPlot), data, picture);
  }

  function show(...columns) {
    if (JSON.stringify(columns) === JSON.stringify(data)) return;
    data = columns;
    const every = Math.ceil(data[0].length / TABLE_ROWS);
    const rows = data[0].flatMap((x, index) =>
      index % every === 0
        ? h(
            "tr",
            {},
            h("th", { scope: "row" }, formatTip(x)),
            series.map((_, at) => h("td", {}, valueAt(index, at))),
          )
        : [],
    );
    setChildren(
      values,
      h(
        "table",
        { "aria-label": label },
        h(
          "tr",
          {},
          h("td"),
          series.map((each) => h("th", { scope: "col" }, each.label)),
        ),
        rows,
      ),
    );
    draw();
  }

  const sizes = new ResizeObserver(() => plot?.width !== picture.clientWidth && draw());
  const themes = new MutationObserver(draw);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  sizes.observe(picture);
  themes.observe(document.documentElement, { attributeFilter: ["data-theme"] });
  scheme.addEventListener("change", draw);
  function end() {
    isOver = true;
    sizes.disconnect();
    themes.disconnect();
    scheme.removeEventListener("change", draw);
    plot?.destroy();
  }
  return { element, show, end };
}
