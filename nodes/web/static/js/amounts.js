// Parses amounts that people type, with a comma or a point before the decimals. Input that may have separators
// between thousands, such as 1.500, is rejected: guessing wrong would store a price a thousand times too high or low.

import { decimals } from "./currency.js";
import { language, t } from "./i18n.js";

const PRICE_MINOR_MAX = 100_000_000; // limits of the API, also the next one
const POWER_W_MAX = 5_000_000;

/** Parse a price: "1,89" -> `{value: 189}` in the currency's minor unit, or `{flaw}` with an error text. */
export const readPrice = (text, currency) => read(text, decimals(currency), { most: PRICE_MINOR_MAX, example: 189 });

/** Parse a power: "7.4" kW -> `{value: 7400}` in W, or `{flaw}`. With three decimals, 1.000 could mean 1000. */
export function readPower(text) {
  const { value, flaw } = read(text, 2, { least: 1, most: POWER_W_MAX / 10, example: 740 });
  return flaw === undefined ? { value: value * 10 } : { flaw };
}

/** Parse an energy: "7.204" kWh -> `{value: 7204}` in Wh, or `{flaw}`. */
export const readEnergy = (text) => read(text, 3, { example: 7200 });

/** Format an energy as it is typed: 30000 -> "30". */
export const writeEnergy = (wh) => write(wh, 3, 0);

/** Parse a site's `limit_a` ("63" -> `{value: 63}`) or `limit_w` ("43.5" kW -> `{value: 43500}`), or return `{flaw}`. */
export function readLimit(text, name) {
  const { value, flaw } = read(text, 2, { most: name === "limit_a" ? 10_000_000 : 100_000_000, example: 6300 });
  return flaw === undefined ? { value: name === "limit_a" ? value / 100 : value * 10 } : { flaw };
}

/** Format a site's `limit_a` or `limit_w` as it is typed. */
export const writeLimit = (value, name) => write(name === "limit_a" ? value * 100 : value / 10, 2, 0);

/** Parse degrees from `-most` to `most`: "-12,97" -> `{value: -12.97}`, empty -> `{value: null}`, or `{flaw}`. */
export function readDegrees(text, most) {
  const typed = text.trim();
  if (typed === "") return { value: null };
  const value = /^[-−]?\d{1,3}(?:[.,]\d{1,15})?$/.test(typed) ? Number(typed.replace(",", ".").replace("−", "-")) : NaN;
  if (Number.isNaN(value)) return { flaw: t("amount.unreadable", { typed, example: write(-1297, 2) }) };
  return Math.abs(value) <= most ? { value } : { flaw: t("amount.range", { typed, least: -most, most }) };
}

/** Format a price as it is typed in the page's language: 189 -> "1.89". */
export const writePrice = (minor, currency) => write(minor, decimals(currency));

function read(text, digits, { least = 0, most = Infinity, example }) {
  const typed = text.trim();
  if (typed === "") return { flaw: t("amount.empty", { example: write(example, digits) }) };
  const [, whole, rest = ""] = /^(\d{1,9})(?:[.,](\d{1,9}))?$/.exec(typed) ?? [];
  if (whole === undefined) return { flaw: t("amount.unreadable", { typed, example: write(example, digits) }) };
  if (rest.length > digits) return { flaw: t("amount.digits", { typed, n: digits }) };
  const value = Number(whole + rest.padEnd(digits, "0"));
  if (least <= value && value <= most) return { value };
  return { flaw: t("amount.range", { typed, least: write(least, digits), most: write(most, digits) }) };
}

function write(scaled, digits, least = digits) {
  const format = new Intl.NumberFormat(language(), { useGrouping: false, minimumFractionDigits: least, maximumFractionDigits: digits });
  return format.format(scaled / 10 ** digits);
}
