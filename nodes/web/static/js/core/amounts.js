// Parses amounts that people type, with a comma or a point before the decimals. Input that may have separators
// between thousands, such as 1.500, is rejected: guessing wrong would store a price a thousand times too high or low.

import { decimals } from "./format.js";
import { language, t } from "./i18n.js";

const PRICE_MINOR_MAX = 100_000_000; // limits of the API, also the next one
const POWER_W_MAX = 5_000_000;
const DECIMALS_MAX = 6;

/** Parse a price: "1,89" -> `{value: 189}` in the currency's minor unit, or `{flaw}` with an error text. */
export const readPrice = (text, currency) => read(text, decimals(currency), { most: PRICE_MINOR_MAX, example: 189 });

/**
 * Parse a number of a tariff: "0,289" -> `{value: "0.289"}`, or `{flaw}`. 1.899 is accepted only with the decimal mark of the
 * page's language: the other one separates thousands.
 */
export function readDecimal(text) {
  const typed = text.trim();
  const { value, flaw } = read(typed, DECIMALS_MAX, { most: 10 ** (DECIMALS_MAX + 7), example: 289_000, shown: 0 });
  if (flaw !== undefined) return { flaw };
  const decimal = String(value / 10 ** DECIMALS_MAX);
  const mayBeThousands = /^[1-9]\d{0,2}[.,]\d{3}$/.test(typed) && !typed.includes(writeDecimal(0.5)[1]);
  return mayBeThousands
    ? { flaw: t("amount.ambiguous", { typed, decimal: writeDecimal(decimal), whole: typed.replace(/[.,]/, "") }) }
    : { value: decimal };
}

/** Format a number of a tariff as it is typed, with at least `least` decimals. */
export const writeDecimal = (value, least = 0) => write(Number(value) * 10 ** DECIMALS_MAX, DECIMALS_MAX, least);

/** Parse a point's price: `{value}` in the minor unit if that can hold it, else `{value, exact: "0.289"}`, or `{flaw}`. */
export function readRate(text, currency) {
  const whole = readPrice(text, currency);
  if (whole.flaw === undefined || !/^\d{1,6}[.,]\d+$/.test(text.trim())) return whole;
  const { value, flaw } = readDecimal(text);
  if (flaw !== undefined) return { flaw };
  const fitted = readPrice(value, currency); // 1.500 without its zeros
  return fitted.flaw === undefined ? fitted : { value: Number(value) * 10 ** decimals(currency), exact: value };
}

/** Parse a power: "7.4" kW -> `{value: 7400}` in W, or `{flaw}`. With three decimals, 1.000 could mean 1000. */
export function readPower(text) {
  const { value, flaw } = read(text, 2, { least: 1, most: POWER_W_MAX / 10, example: 740 });
  return flaw === undefined ? { value: value * 10 } : { flaw };
}

/** Parse an energy: "7.204" kWh -> `{value: 7204}` in Wh, or `{flaw}`. */
export const readEnergy = (text) => read(text, 3, { most: 100_000_000, example: 7200 });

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

function read(text, digits, { least = 0, most = Infinity, example, shown = digits }) {
  const typed = text.trim();
  if (typed === "") return { flaw: t("amount.empty", { example: write(example, digits, shown) }) };
  const [, whole, rest = ""] = /^(\d{1,9})(?:[.,](\d{1,9}))?$/.exec(typed) ?? [];
  if (whole === undefined) return { flaw: t("amount.unreadable", { typed, example: write(example, digits, shown) }) };
  if (rest.length > digits) return { flaw: t("amount.digits", { typed, n: digits }) };
  const value = Number(whole + rest.padEnd(digits, "0"));
  if (least <= value && value <= most) return { value };
  return { flaw: t("amount.range", { typed, least: write(least, digits, shown), most: write(most, digits, shown) }) };
}

function write(scaled, digits, least = digits) {
  const format = new Intl.NumberFormat(language(), {
    useGrouping: false,
    minimumFractionDigits: least,
    maximumFractionDigits: digits,
  });
  return format.format(scaled / 10 ** digits);
}
