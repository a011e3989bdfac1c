// Revenue, energy and utilisation of a day or month: a card each, with the total and a chart beside the time before.

import { h } from "preact";
import { useMemo } from "preact/hooks";
import { address } from "../core/address.js";
import { get, Problem } from "../core/api.js";
import { decimals, formatter, money, quantity } from "../core/format.js";
import { t } from "../core/i18n.js";
import { points } from "../core/point_store.js";
import { now } from "../core/server_time.js";
import { card, linkTo } from "../core/ui/elements.js";
import { useRead } from "../core/ui/hooks.js";
import { icon } from "../core/ui/icons.js";
import { Section } from "../core/ui/page_parts.js";
import { localText, OWN_ZONE } from "../core/zones.js";
import { Chart } from "./parts/chart.js";

const FIGURES_MS = 60_000;
const CHART_PX = 150;
let zone = OWN_ZONE ?? "UTC";

const sum = (steps, amountOf) => steps.reduce((total, step) => total + amountOf(step), 0);
const percent = (share) =>
  formatter(Intl.NumberFormat, { style: "percent", maximumFractionDigits: Math.abs(share) < 0.1 ? 1 : 0 }).format(
    share,
  );

/** A measure has a `name`, its `value` for some steps, and the `text` of a value. */
const ENERGY = {
  name: "energy",
  color: "charging",
  value: (steps) => sum(steps, (step) => step.energy_wh) / 1000,
  text: (kwh) => `${quantity(kwh, kwh < 1000 ? 1 : 0)} kWh`,
};
const UTILISATION = {
  name: "utilisation",
  color: "reserved",
  value(steps) {
    const offeredMs = sum(steps, (step) => step.offered_ms);
    return offeredMs === 0 ? null : Math.min(100, (100 * sum(steps, (step) => step.occupied_ms)) / offeredMs);
  },
  text: (value) => percent(value / 100),
};
const revenueIn = (currency, isOneOfSeveral) => ({
  name: "revenue",
  suffix: isOneOfSeveral ? ` · ${currency}` : "",
  color: "accent",
  value: (steps) =>
    sum(
      steps.flatMap((step) => step.revenue),
      (each) => (each.currency === currency ? each.incl_minor : 0),
    ) /
    10 ** decimals(currency),
  text: (amount) => money(Math.round(amount * 10 ** decimals(currency)), currency),
});

/** Return the figures of `day` or `month` in the browser's time zone; in UTC if the server doesn't know that. `filter` names nodes. */
async function readFigures(period, filter) {
  const asked = zone;
  try {
    return await get("/v1/figures", { ...filter, period, time_zone: asked });
  } catch (error) {
    if (!(error instanceof Problem) || error.status !== 422 || asked === "UTC") throw error;
    zone = "UTC";
    return readFigures(period, filter);
  }
}

/** As `useRead`, for the figures of `day` or `month`. They are read anew when a day begins. */
export const useFigures = (period, filter) =>
  useRead(
    ["figures", period, filter, localText(now(), zone).slice(0, 10)],
    () => readFigures(period, filter),
    FIGURES_MS,
  );

/** The section of `day` or `month`. `figures` is null until they are read. */
export function FiguresSection({ period, figures }) {
  const count = figures?.current.total.charges;
  const linkText = figures === null ? t("page.charges") : t("today.charges", { n: count, count: quantity(count) });
  const link = linkTo(address("charges", null, { period: period === "day" ? "today" : "month" }), linkText);
  const cards = useMemo(() => figureCards(period, figures), [figures, points.count()]);
  return h(Section, { title: t(`today.${period}`), actions: link }, h("div", { class: "today-figures" }, cards));
}

function figureCards(period, figures) {
  if (figures === null) return [1, 2, 3].map(() => card(h("p", { class: "skeleton" })));
  const currencies = currenciesOf(figures);
  const measures = [...currencies.map((each) => revenueIn(each, currencies.length > 1)), ENERGY, UTILISATION];
  return measures.map((measure) => h(FigureCard, { period, measure, figures }));
}

/** Return the currencies of the bills; without any, that of a point, to show that nothing was earned. */
function currenciesOf({ current, previous }) {
  const billed = [...current.steps, ...previous.steps].flatMap(({ revenue }) =>
    revenue.map(({ currency }) => currency),
  );
  return billed.length > 0
    ? [...new Set(billed)].sort()
    : points
        .all()
        .slice(0, 1)
        .map(({ currency }) => currency);
}

function FigureCard({ period, measure, figures }) {
  const { name, suffix = "", color, value, text } = measure;
  const title = t(`today.${name}`) + suffix;
  const isDay = period === "day";
  const total = value([figures.current.total]);
  const chart = h(Chart, {
    label: `${title}: ${t(`today.${period}_chart`)}`,
    series: [
      { label: t(`today.${period}_before`), kind: "line", color: "unknown", fill: true },
      { label: t(`today.${period}_now`), kind: "bars", color },
    ],
    data: chartData(isDay, value, figures),
    formatX: (x) => (isDay ? `${x}h` : String(x)),
    formatTip: (x) => (isDay ? `${x}:00–${x + 1}:00` : t("today.day_number", { day: x })),
    formatY: (y) => text(y).replace(/[.,]00(?!\d)/, ""), // whole amounts without cents leave more room for the bars
    height: CHART_PX,
  });
  const figure = h("p", { class: "today-figure" }, total === null ? "–" : text(total));
  return card(h("h3", {}, title), figure, comparison(period, measure, total, figures.previous.total), chart);
}

/**
 * Return the hours or days, and a measure's values in the period before and in the present one. The hours are local, so
 * that both days line up when clocks change; a repeated hour is one bar.
 */
function chartData(isDay, value, { current, previous, time_zone: timeZone }) {
  const slotOf = (ms) => Number(isDay ? localText(ms, timeZone).slice(11, 13) : localText(ms, timeZone).slice(8, 10));
  const dayCount = Math.max(slotOf(current.until_ms - 1), slotOf(previous.until_ms - 1));
  const slots = isDay ? [...Array(24).keys()] : Array.from({ length: dayCount }, (_, at) => at + 1);
  const isUnoffered = (step) => step.offered_ms === 0 && step.revenue.length === 0;
  function valuesOf({ steps }) {
    const inSlot = slots.map(() => []);
    for (const step of steps) inSlot[slotOf(step.from_ms) - slots[0]].push(step);
    return inSlot.map((some) => (some.every(isUnoffered) ? null : value(some)));
  }
  return [slots, valuesOf(previous), valuesOf(current)];
}

/** Return the line that compares a total with that of the period before. */
function comparison(period, { name, value, text }, now, previousTotal) {
  const line = (trend, ...children) => h("p", { class: "soft small today-trend", "data-trend": trend }, children);
  if (previousTotal.offered_ms === 0) return line(null, t("today.nothing"));
  const before = value([previousTotal]);
  const compared = h("span", {}, t(`today.${period}_compared`, { value: text(before) }));
  if (now === null || text(now) === text(before)) return line(null, compared);
  const trend = now > before ? "up" : "down";
  const hasRatio = before > 0 && name !== "utilisation";
  const change = hasRatio && h("b", {}, `${now > before ? "+" : ""}${percent(now / before - 1)}`);
  return line(trend, icon(trend), change, compared);
}
