// What the operator's and the driver's lists of charges share: reading pages, periods, and the cells of a row.

import { capital, duration, energy, formatter, money } from "../format.js";
import { language, t } from "../i18n.js";
import { addStyles } from "../page.js";
import { points } from "../point_store.js";
import { now } from "../server_time.js";
import { localText, midnight, offsetMs } from "../zones.js";
import { filterBar, selectFilter, useFilters } from "./filter_bar.js";
import { usePages } from "./hooks.js";
import { tag } from "./page_parts.js";

await addStyles("charges.css");

const PAGE = 50;
const MONTHS = 24; // that a statement offers; the address may name an earlier one
const TONES = { running: "busy", waiting: "warn", invalid: "bad" };

/** As `usePages`, for the charges that pass the API's filters; the result also has their `totals`. Falsy filters read nothing. */
export function useCharges(filters) {
  const list = usePages(filters && "/v1/charges", { ...filters, limit: PAGE }, undefined, { totals: false });
  const byId = new Map(list.items.map((charge) => [charge.id, charge])); // one that has ended meanwhile comes again
  return { ...list, items: [...byId.values()], totals: list.data?.pages[0].totals ?? [] };
}

/** Return the beginning of a day such as 2026-11-02, `days` later. */
export function dayStart(text, zone, days = 0) {
  const noonMs = Date.parse(`${text}T12:00Z`);
  return midnight(noonMs - offsetMs(noonMs, zone), days, zone);
}

/** Return the month of a time, `months` later: 2026-11. */
export function monthOf(ms, zone, months = 0) {
  const [year, month] = localText(ms, zone).split("-").map(Number);
  return new Date(Date.UTC(year, month - 1 + months)).toISOString().slice(0, 7);
}

/** Return the filters of a month such as 2026-11. */
export function monthSpan(month, zone) {
  const fromMs = dayStart(`${month}-01`, zone);
  return { from_ms: fromMs, until_ms: dayStart(`${monthOf(fromMs, zone, 1)}-01`, zone) };
}

/** Return the name of a month such as 2026-11. */
export const monthName = (month) =>
  capital(new Date(monthSpan(month).from_ms).toLocaleDateString(language(), { month: "long", year: "numeric" }));

/** Return `{month, monthChoice}`: the month of a statement, at first the present one, and the filter that chooses it. */
export function useMonth(query) {
  const months = Array.from({ length: MONTHS }, (_, back) => monthOf(now(), undefined, -back));
  const options = months.map((month) => [month, monthName(month)]);
  const filters = useFilters(query, { month: months[0] });
  const select = selectFilter(filters, "month", t("statement.month"), options);
  return { month: filters.values.month, monthChoice: filterBar(filters, [select]) };
}

/** Return a statement's amounts, one for each currency. */
export const owedText = (totals) =>
  totals.map((each) => money(each.incl_minor, each.currency)).join(" + ") || t("statement.nothing");

export const count = (number) => number.toLocaleString(language());
export const sum = (totals, name) => totals.reduce((all, each) => all + each[name], 0);

/** Currencies are not added up. */
export const amounts = (totals, name = "cost_minor") =>
  totals
    .filter((each) => name === "cost_minor" || each[name] !== 0)
    .map((each) => money(each[name], each.currency))
    .join(" + ");

export const pointName = (charge) => points.get(charge.point_id)?.name ?? charge.point_name ?? charge.point_id;
export const lasted = (charge) => duration((charge.ended_ms ?? now()) - charge.started_ms);
export const energyOf = (charge) => energy(charge.energy_wh);
export const costOf = (charge) => money(charge.cost_minor, charge.currency);

/** Return a date with its time; with the year unless that is the present one. */
export function dateTime(ms, timeZone) {
  const year = localText(ms, timeZone).slice(0, 4) === localText(now(), timeZone).slice(0, 4) ? undefined : "numeric";
  return formatter(Intl.DateTimeFormat, {
    year,
    month: "short",
    day: "numeric",
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
    timeZone,
  }).format(ms);
}

/** Return the mark of a charge that isn't simply billed, or null. */
export function stateTag({ status, cause }) {
  if (status !== "billed") return tag(t(`charges.${status}`), TONES[status] ?? "");
  return ["correction", "refund", "no-show", "cancellation", "assignment"].includes(cause)
    ? tag(t(`charges.cause.${cause}`), "")
    : null;
}
