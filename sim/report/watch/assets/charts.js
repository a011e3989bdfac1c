// The view's charts of requests and latency. Each shows the frames that lead up to the present one.

import { h, setChildren } from "./elements.js";
import { colour, number, timeOfDay } from "./words.js";

const SHOWN_FRAMES = 60;
const HEIGHT = 140;

/** Return `{element, show}` for a chart. `inks` has the colour of each series, by the series' name. */
export function createChart(label, inks) {
  const { uPlot } = /** @type {any} */ (window);
  const area = h("div", { role: "img", "aria-label": label });
  const legend = h("ul", { class: "watch-legend" });
  const positions = [...Array(SHOWN_FRAMES).keys()];
  let shown = [];

  function shadeFaults(plot) {
    const { ctx, bbox } = plot;
    const edge = (position) => Math.round(plot.valToPos(Math.max(0, position), "x", true));
    ctx.save();
    ctx.fillStyle = colour("fail-tint");
    for (const position of positions.filter((at) => shown[at]?.faults.length > 0))
      ctx.fillRect(edge(position - 1), bbox.top, edge(position) - edge(position - 1), bbox.height);
    ctx.restore();
  }

  const grid = { stroke: () => colour("grid"), width: 1 };
  const axis = { stroke: () => colour("soft"), grid, ticks: { show: false }, font: "12px system-ui, sans-serif" };
  const line = (ink) => ({ stroke: () => colour(ink), width: 1.5, spanGaps: true, points: { show: false } });
  const options = {
    width: 300,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    scales: { x: { time: false }, y: { range: (_plot, _min, max) => [0, 1.05 * (max || 1)] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        values: (_plot, splits) => splits.map((at) => (shown[at] ? timeOfDay(shown[at].local_s) : "")),
      },
      { ...axis, size: 46, space: 20 },
    ],
    series: [{}, ...Object.values(inks).map(line)],
    hooks: { drawClear: [shadeFaults] },
  };
  const plot = new uPlot(options, [positions, ...Object.keys(inks).map(() => [])], area);

  /** Draw the last frames. `valuesOf(frame)` returns a value for each series, or undefined. */
  function show(frames, valuesOf) {
    shown = frames.slice(-SHOWN_FRAMES);
    const values = shown.map(valuesOf);
    if (area.clientWidth > 0 && area.clientWidth !== plot.width)
      plot.setSize({ width: area.clientWidth, height: HEIGHT });
    plot.setData([
      positions,
      ...Object.keys(inks).map((_, series) => positions.map((at) => values[at]?.[series] ?? null)),
    ]);
    // uPlot keeps an axis's labels until a scale changes, and the scale of positions never does.
    plot.redraw(false, true);
    const entry = (ink, text) => h("li", {}, h("i", { style: `background: var(--${ink})` }), text);
    const latest = values.at(-1)?.map(number) ?? [];
    setChildren(
      legend,
      Object.entries(inks).map(([name, ink], series) => entry(ink, `${name}: ${latest[series] ?? "–"}`)),
      shown.some(({ faults }) => faults.length > 0) && entry("fail-tint", "during a fault"),
    );
  }

  return { element: h("div", {}, area, legend), show };
}
