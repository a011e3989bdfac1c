// Formats numbers and times for the page's language. Input is in the API's units: ms, W, Wh, minor units of a
// currency.

import { language, t } from "./i18n.js";
import { now } from "./server_time.js";
import { isElsewhere, localText, midnight, timesOf } from "./zones.js";

const DAY_MS = 86_400_000;
const made = new Map();

/** Return an `Intl` formatter for the page's language. Each is made once, because that is slow. */
export function formatter(kind, options) {
  const key = `${language()} ${kind.name} ${JSON.stringify(options)}`;
  if (!made.has(key)) made.set(key, new kind(language(), options));
  return made.get(key);
}

const number = (value, digits = 0, least = 0) =>
  formatter(Intl.NumberFormat, { maximumFractionDigits: digits, minimumFractionDigits: least }).format(value);

/** 189, "BRL" -> R$ 1.89. */
export const money = (minor, currency) => inCurrency(minor / 10 ** decimals(currency), currency, decimals(currency));

/** "0.289", "EUR", "kWh" -> €0.289/kWh. */
export const unitPrice = (text, currency, unit = "") => inCurrency(Number(text), currency, 8) + (unit && `/${unit}`);

/** An invalid currency code, for which `Intl` throws, is written as it is. */
function inCurrency(amount, currency, most) {
  const least = decimals(currency);
  try {
    const style = {
      style: "currency",
      currency,
      currencyDisplay: "narrowSymbol",
      minimumFractionDigits: least,
      maximumFractionDigits: most,
    };
    return formatter(Intl.NumberFormat, style).format(amount);
  } catch (error) {
    if (!(error instanceof RangeError || error instanceof TypeError)) throw error;
    return `${currency ?? ""} ${number(amount, most, least)}`.trim();
  }
}

/** "20.500" -> 20.5. */
export const quantity = (value, digits = 6) => number(Number(value), digits);

/** 189, "BRL" -> R$ 1.89 / kWh. */
export const rate = (minor, currency) => `${money(minor, currency)} / kWh`;

/** 12.5, 2 -> 12.50. */
export const decimal = (value, digits) => number(value, digits, digits);

/** 22000 -> 22 kW. */
export const power = (watts) => `${number(watts / 1000, 1)} kW`;

/** 7200 -> 7.20 kWh. */
export const energy = (wh) => `${number(wh / 1000, 2, 2)} kWh`;

/** 830 -> 830 m; 4200 -> 4.2 km. */
export const distance = (metres) =>
  metres < 950 ? `${number(Math.round(metres / 10) * 10)} m` : `${number(metres / 1000, metres < 20000 ? 1 : 0)} km`;

/** 14:30, as inputs have it. */
export const time = (ms, zone) => localText(ms, zone).slice(11);

/** 14:30. With the offset where that is not clear: in another zone than the browser's, or in an hour that is repeated. */
export const clock = (ms, zone) => `${time(ms, zone)}${offsetMark(ms, zone)}`;

function offsetMark(ms, zone) {
  return isElsewhere(ms, zone) || timesOf(localText(ms, zone), zone).length > 1
    ? ` ${zoneName(ms, zone, "shortOffset")}`
    : "";
}

/** `shortOffset`: GMT-4; `longGeneric`: Amazon Time. */
export const zoneName = (ms, zone, style) =>
  formatter(Intl.DateTimeFormat, { timeZone: zone, timeZoneName: style })
    .formatToParts(ms)
    .find(({ type }) => type === "timeZoneName").value;

/** Return the offset of a zone whose clocks now differ from the browser's, such as GMT-4; else an empty text. */
export const zoneNote = (zone) => (isElsewhere(now(), zone) ? zoneName(now(), zone, "shortOffset") : "");

/** 14:30:05. */
export const clockExact = (ms) =>
  formatter(Intl.DateTimeFormat, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" }).format(
    ms,
  );

/** today, tomorrow, yesterday, or a date. */
export function day(ms, zone) {
  const days = Math.round((midnight(ms, 0, zone) - midnight(now(), 0, zone)) / DAY_MS);
  if (days === 0) return t("today");
  if (days === 1) return t("tomorrow");
  if (days === -1) return t("yesterday");
  return formatter(Intl.DateTimeFormat, { weekday: "short", day: "numeric", month: "short", timeZone: zone }).format(
    ms,
  );
}

/** Short weekday, and day of the month, for buttons. */
export const weekday = (ms, zone) =>
  formatter(Intl.DateTimeFormat, { weekday: "short", timeZone: zone }).format(ms).replace(".", "");
export const dayOfMonth = (ms, zone) => formatter(Intl.DateTimeFormat, { day: "numeric", timeZone: zone }).format(ms);

/** today at 14:30. */
export const moment = (ms, zone) => t("moment", { day: day(ms, zone), clock: clock(ms, zone) });

/** today 14:30 – 15:30. */
export function windowText(startMs, endMs, zone) {
  const isOneDay = midnight(endMs, 0, zone) === midnight(startMs, 0, zone) || endMs === midnight(startMs, 1, zone);
  const first = offsetMark(startMs, zone) === offsetMark(endMs, zone) ? time(startMs, zone) : clock(startMs, zone);
  return `${day(startMs, zone)} ${first} – ${isOneDay ? "" : `${day(endMs, zone)} `}${clock(endMs, zone)}`;
}

/** 14:30 – 15:30, for a page that shows the local day which begins at `dayMs`. A time on another day names that day. */
export function windowOnDay(startMs, endMs, dayMs, zone) {
  const withDay = (ms, isOnDay) => joinWords([!isOnDay && day(ms, zone), time(ms, zone)]);
  const endsOnDay = endMs <= midnight(dayMs, 1, zone) && endMs - startMs < DAY_MS;
  return `${withDay(startMs, startMs >= dayMs)} – ${withDay(endMs, endsOnDay)}`;
}

/** "today" -> "Today", at the beginning of a text. */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** 5400000 -> 1 h 30 min. */
export function duration(ms) {
  const minutes = Math.max(0, Math.round(ms / 60_000));
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return t("days", { n: Math.round(hours / 24) });
  return minutes % 60 === 0 ? `${hours} h` : `${hours} h ${minutes % 60} min`;
}

/** 4000 -> 0:00:04. */
export function countdown(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const parts = [Math.floor(seconds / 60) % 60, seconds % 60].map((part) => String(part).padStart(2, "0"));
  return `${Math.floor(seconds / 3600)}:${parts.join(":")}`;
}

/** 3000 -> 3 s; 300000 -> 5 min. */
export const brief = (ms) => (ms < 60_000 ? `${Math.max(0, Math.round(ms / 1000))} s` : duration(ms));

/** "3 s ago", "5 min ago". */
export const ago = (ms) => t("ago", { span: brief(ms) });

/** Return a day with its year: access lasts for months. */
export const date = (ms) => formatter(Intl.DateTimeFormat, { dateStyle: "medium" }).format(ms);

// Decimals of currencies by ISO 4217, as in nodes/domain/amounts.py. `Intl` leaves out decimals that have no coins.

// biome-ignore format: one code per line would fill a screen
const NONE = new Set([
  "BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG",
  "RWF", "UGX", "UYI", "VND", "VUV", "XAF", "XOF", "XPF",
]);
const THREE = new Set(["BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"]);

/** BRL -> 2, JPY -> 0. */
export const decimals = (currency) => (NONE.has(currency) ? 0 : THREE.has(currency) ? 3 : 2);

/** Join the parts of a line; falsy ones are left out. */
export const joinFacts = (facts) => facts.filter(Boolean).join(" · ");
export const joinWords = (words) => words.filter(Boolean).join(" ");

/** Compare texts for sorting: "Centro 2" comes before "Centro 10". */
export const compareTexts = new Intl.Collator(undefined, { numeric: true }).compare;

/** Return a text in lower case and without accents. */
export const folded = (text) => text.normalize("NFD").replaceAll(/\p{M}/gu, "").toLowerCase();
