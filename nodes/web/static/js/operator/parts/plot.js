// Draws series on a canvas with uPlot, which is loaded for the first chart.

import { addStyles } from "../../core/page.js";

const FONT_PX = 12;
const WHOLE_STEPS = [1, 2, 3, 6, 12, 24, 50, 100, 1000];
let loading = null;

/** Resolve to the library. */
export async function loadUplot() {
  // @ts-expect-error: the server makes this module
  loading ??= Promise.all([import("../../../vendor/uplot.js"), addStyles("vendor/uplot/uPlot.min.css")]);
  const [{ default: uPlot }] = await loading;
  return uPlot;
}

/** Draw a `Chart`'s props into an element, and return the plot. `onPoint(index)` follows the pointer; null: it has left. */
export function drawPlot(uPlot, picture, { series, data, formatX, formatY, isTime, height }, onPoint) {
  const [xs] = data;
  const bars = series.filter(({ kind }) => kind === "bars");
  const step = xs.length > 1 ? xs[1] - xs[0] : 1;
  const margin = bars.length > 0 || xs.length === 1 ? step / 2 : 0;

  /** Return a colour of the present theme in a form that a canvas takes. */
  function paint(name, opacity = 1) {
    picture.style.color = `var(--${name})`;
    return getComputedStyle(picture).color.replace(/^rgb\((.*)\)$/, `rgba($1, ${opacity})`);
  }

  const lineOptions = ({ kind, color = "accent", dashed, fill }) => ({
    stroke: paint(color),
    width: 2,
    dash: dashed ? [6, 5] : undefined,
    fill: fill ? paint(color, 0.15) : undefined,
    paths: kind === "steps" ? uPlot.paths.stepped({ align: 1 }) : undefined,
    points: { show: xs.length === 1 },
  });

  function barOptions(each) {
    const color = paint(each.color ?? "accent");
    const width = (0.76 * step) / bars.length;
    const x0 = { unit: 1, values: () => xs.map((x) => x + (bars.indexOf(each) - bars.length / 2) * width) };
    const paths = uPlot.paths.bars({ radius: 0.12, disp: { x0, size: { unit: 1, values: () => [width] } } });
    return { stroke: color, fill: color, width: 0, points: { show: false }, paths };
  }

  const axis = {
    stroke: paint("soft"),
    font: `${FONT_PX}px ${getComputedStyle(picture).fontFamily}`,
    ticks: { show: false },
  };
  const xAxis = {
    ...axis,
    size: 28,
    space: 56,
    grid: { show: false },
    ...(!isTime && { incrs: WHOLE_STEPS }),
    values: (_, ticks) => ticks.map((x) => formatX(x)),
  };
  const yAxis = {
    ...axis,
    size: (_, texts) => 12 + 0.6 * FONT_PX * Math.max(0, ...(texts ?? []).map((text) => text.length)),
    space: 40,
    grid: { stroke: paint("rule"), width: 1 },
    values: (_, ticks) => ticks.map((y) => formatY(y)).map((text, at, all) => (text === all[at - 1] ? "" : text)),
  };
  const options = {
    width: picture.clientWidth,
    height,
    ms: 1,
    padding: [10, 20, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { time: isTime, range: (_, least, most) => [least - margin, most + margin] },
      y: { range: (_, least, most) => [Math.min(0, least ?? 0), most > 0 ? most * 1.08 : 1] },
    },
    axes: [xAxis, yAxis],
    series: [{}, ...series.map((each) => (each.kind === "bars" ? barOptions(each) : lineOptions(each)))],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
  return new uPlot(options, data, picture);
}
