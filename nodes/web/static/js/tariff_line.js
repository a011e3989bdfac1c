// A tariff in one line of the page's language, from the API's `summary`: gross prices per kWh, per minute, per session.

import { duration, quantity, unitPrice, weekday } from "./format.js";
import { t } from "./i18n.js";

const DAYS = ["MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY"];
const PRICES_MOST = 3; // of one kind; more become a range
const BOUND_UNITS = { kwh: "kWh", power: "kW", current: "A" };

/** Return the line: R$1.89/kWh · R$0.50/min idle after 10 min. */
export function tariffLine(summary) {
  const { currency, prices } = summary;
  const kindOf = ({ kind, unit }) => (kind === "reservation" && unit === "" ? "reservation_fee" : kind);
  const parts = [];
  for (const kind of new Set(prices.map(kindOf))) {
    const all = prices.filter((each) => kindOf(each) === kind);
    const always = all.findIndex(({ when }) => Object.keys(when).length === 0); // it hides those after it
    const applying = always < 0 ? all : all.slice(0, always + 1);
    if (applying.every(({ price }) => Number(price) === 0)) continue;
    const hasGrace = kind === "idle" && Number(summary.idle_after_min) > 0;
    const named = (price) => t(`tariff.${hasGrace ? "idle_after" : kind}`, { price, minutes: quantity(summary.idle_after_min) });
    parts.push(pricesText(applying, currency, named));
  }
  for (const limit of ["min_price", "max_price"]) if (summary[limit] !== null) parts.push(t(`tariff.${limit}`, { price: unitPrice(summary[limit], currency) }));
  if (parts.length === 0) return t("tariff.free");
  return [...parts, ...(summary.is_plus_taxes ? [t("tariff.plus_taxes")] : [])].join(" · ");
}

function pricesText(prices, currency, named) {
  const amount = ({ price, unit }) => unitPrice(price, currency, unit);
  if (prices.length > PRICES_MOST) {
    const ordered = prices.toSorted((a, b) => a.price - b.price);
    return named(t("tariff.range", { least: amount(ordered[0]), most: amount(ordered.at(-1)) }));
  }
  const texts = prices.map((each, at) => {
    const step = each.unit !== "" && each.step > 1 && t("tariff.step", { step: each.unit === "kWh" ? `${each.step} Wh` : `${quantity(each.step / 60, 2)} min` });
    const text = [at === 0 ? named(amount(each)) : amount(each), step].filter(Boolean).join(" ");
    const when = whenText(each.when);
    if (when !== "") return `${text} (${when})`;
    return at === 0 ? text : t("tariff.else", { price: text });
  });
  return texts.join(", ");
}

/** Return OCPI's restrictions as text: Mon–Fri 18:00–21:00. */
function whenText(when) {
  const days = (when.day_of_week ?? []).map((name) => DAYS.indexOf(name));
  const names = days.map((at) => weekday(Date.UTC(2024, 0, 1 + at), "UTC")); // that year began on a Monday
  const isRun = days.length > 2 && days.at(-1) - days[0] === days.length - 1;
  const parts = [isRun ? `${names[0]}–${names.at(-1)}` : names.join("/"), when.start_time && `${when.start_time}–${when.end_time.replace("00:00", "24:00")}`];
  for (const [key, value] of Object.entries(when)) {
    const [side, name] = key.split("_");
    if (name === "date") parts.push(t(`tariff.${key}`, { value }));
    else if (name === "duration") parts.push(t(`tariff.${key}`, { value: duration(value * 1000) }));
    else if (name in BOUND_UNITS) parts.push(t(`tariff.${side}`, { value: `${quantity(value)} ${BOUND_UNITS[name]}` }));
  }
  return parts.filter(Boolean).join(" ");
}
