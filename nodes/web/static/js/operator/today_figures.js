// Revenue, energy and utilisation of a day or month: a card each, with the total and a chart beside the time before.

import { get, Problem } from "../core/api.js";
import { cardBody, elementsOf, h, linkTo, needsRedraw, setChildren, setProp, setText } from "../core/dom.js";
import { decimals, money, quantity } from "../core/format.js";
import { language, t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { address, section } from "../core/page_parts.js";
import { points } from "../core/point_store.js";
import { localText, OWN_ZONE } from "../core/zones.js";
import { chart } from "./chart.js";

const CHART_PX = 150;
let zone = OWN_ZONE ?? "UTC";

const sum = (steps, amountOf) => steps.reduce((total, step) => total + amountOf(step), 0);
const percent = (share) =>
  new Intl.NumberFormat(language(), { style: "percent", maximumFractionDigits: Math.abs(share) < 0.1 ? 1 : 0 }).format(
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
export async function readFigures(period, filter) {
  const asked = zone;
  try {
    return await get("/v1/figures", { ...filter, period, time_zone: asked });
  } catch (error) {
    if (!(error instanceof Problem) || error.status !== 422 || asked === "UTC") throw error;
    zone = "UTC";
    return readFigures(period, filter);
  }
}

/** Return `{element, show(figures), end}` for `day` or `month`. */
export function figuresSection(period) {
  const grid = h(
    "div",
    { class: "today-figures" },
    [1, 2, 3].map(() => h("div", { class: "card" }, cardBody(h("p", { class: "skeleton" })))),
  );
  const link = linkTo(address("charges", null, { period: period === "day" ? "today" : "month" }), t("page.charges"));
  let cards = [];
  const end = () => {
    for (const card of cards) card.end();
  };

  function show(figures) {
    const currencies = currenciesOf(figures);
    if (needsRedraw(grid, String(currencies))) {
      end();
      cards = [...currencies.map((each) => revenueIn(each, currencies.length > 1)), ENERGY, UTILISATION].map(
        (measure) => figureCard(period, measure),
      );
      setChildren(grid, elementsOf(cards));
    }
    setText(
      link,
      t("today.charges", { n: figures.current.total.charges, count: quantity(figures.current.total.charges) }),
    );
    for (const card of cards) card.show(figures);
  }

  return { element: section(t(`today.${period}`), { actions: [link] }, grid), show, end };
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

function figureCard(period, { name, suffix = "", color, value, text }) {
  const title = t(`today.${name}`) + suffix;
  const figure = h("p", { class: "today-figure" });
  const comparison = h("p", { class: "soft small today-trend" });
  const isDay = period === "day";
  const plot = chart({
    label: `${title}: ${t(`today.${period}_chart`)}`,
    series: [
      { label: t(`today.${period}_before`), kind: "line", color: "unknown", fill: true },
      { label: t(`today.${period}_now`), kind: "bars", color },
    ],
    formatX: (x) => (isDay ? `${x}h` : String(x)),
    formatTip: (x) => (isDay ? `${x}:00–${x + 1}:00` : t("today.day_number", { day: x })),
    formatY: (y) => text(y).replace(/[.,]00(?!\d)/, ""), // whole amounts without cents leave more room for the bars
    height: CHART_PX,
  });

  function show({ current, previous, time_zone: timeZone }) {
    // By the local hour, so that both days line up when clocks change; a repeated hour is one bar.
    const slotOf = (ms) => Number(isDay ? localText(ms, timeZone).slice(11, 13) : localText(ms, timeZone).slice(8, 10));
    const slots = isDay
      ? [...Array(24).keys()]
      : Array.from(
          { length: Math.max(slotOf(current.until_ms - 1), slotOf(previous.until_ms - 1)) },
          (_, at) => at + 1,
        );
    const bySlot = ({ steps }) => {
      const inSlot = slots.map(() => []);
      for (const step of steps) inSlot[slotOf(step.from_ms) - slots[0]].push(step);
      return inSlot.map((some) =>
        some.every((step) => step.offered_ms === 0 && step.revenue.length === 0) ? null : value(some),
      );
    };
    plot.show(slots, bySlot(previous), bySlot(current));
    const [now, before] = [value([current.total]), value([previous.total])];
    setText(figure, now === null ? "–" : text(now));
    if (previous.total.offered_ms === 0) {
      setChildren(comparison, t("today.nothing"));
      return;
    }
    const trend = now === null || text(now) === text(before) ? null : now > before ? "up" : "down";
    const change =
      trend !== null &&
      before > 0 &&
      name !== "utilisation" &&
      `${now > before ? "+" : ""}${percent(now / before - 1)}`;
    setProp(comparison, "data-trend", trend);
    setChildren(
      comparison,
      trend !== null && icon(trend),
      change && h("b", {}, change),
      h("span", {}, t(`today.${period}_compared`, { value: text(before) })),
    );
  }

  return {
    element: h("div", { class: "card" }, cardBody(h("h3", {}, title), figure, comparison, plot.element)),
    show,
    end: plot.end,
  };
}
