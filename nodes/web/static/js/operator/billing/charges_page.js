// The operator's list of all charges of the network, with filters, totals and export.

import { h } from "preact";
import { useLayoutEffect, useMemo } from "preact/hooks";
import { address, setQuery } from "../../core/address.js";
import { Problem } from "../../core/api.js";
import { joinWords, quantity } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { points } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import {
  amounts,
  costOf,
  count,
  dateTime,
  dayStart,
  energyOf,
  lasted,
  monthOf,
  monthSpan,
  pointName,
  stateTag,
  sum,
  useCharges,
} from "../../core/ui/charge_parts.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { downloadButton } from "../../core/ui/download.js";
import { smallText } from "../../core/ui/elements.js";
import { filterBar, selectFilter, textFilter, useFilters } from "../../core/ui/filter_bar.js";
import { useGet } from "../../core/ui/hooks.js";
import { emptyState } from "../../core/ui/icons.js";
import { LazyView } from "../../core/ui/lazy_view.js";
import { figureTile, olderButton, PageHeader, statusNote, tiles, twoLines } from "../../core/ui/page_parts.js";
import { localText, midnight, OWN_ZONE, zoneOf } from "../../core/zones.js";
import { useCompany } from "../parts/company_filter.js";
import { useSites } from "../sites/sites.js";
import { TotalsTable } from "./totals_table.js";

const PERIODS = ["today", "month", "last_month", "all", "range"];
const DATE = /^(19[7-9]|2\d\d)\d-\d\d-\d\d$/; // a year that is still being typed is no date
const NO_CARD = /[^ -~]|.{37}/;
const DEFAULTS = {
  period: "month",
  from: "",
  until: "",
  driver: "",
  match: "",
  card: "",
  point: "",
  site: "",
  zone: "",
  by: "",
};
const loadCharge = () => import("./charge_view.js");

let listAddress = address("charges", null); // where a charge's page leads back to

/** The list, or the charge with this id. */
export const View = ({ id, query }) =>
  id === null ? h(ChargesPage, { query }) : h(LazyView, { load: loadCharge, id, listAddress });

function ChargesPage({ query }) {
  // A link to the charges of a driver or card means all of them. A point or site says itself whose it is.
  const isOfSomething = ["driver", "card", "point", "site"].some((name) => query[name]);
  const company = useCompany({ wanted: query.company ?? (isOfSomething ? "" : undefined) });
  const filters = useFilters({ ...query, period: firstPeriod(query, isOfSomething) }, DEFAULTS);
  const { values } = filters;
  useLayoutEffect(() => {
    // Also the defaults: without them, an address with a filter means all time and all companies.
    setQuery({ period: values.period, company: company.name });
    listAddress = location.hash;
  }, [values, company.name]);

  const zone = zoneOf({ time_zone: values.zone || OWN_ZONE }) ?? OWN_ZONE;
  const wanted = apiFilters(values, company, zone);
  const mistake = mistakeIn(wanted);
  const list = useCharges(mistake === null && wanted);
  const totals = useGet(mistake === null && values.by && "/v1/totals", { ...wanted, by: values.by });
  const details = values.by
    ? h(TotalsTable, { totals, filters: { ...values, company: company.name } })
    : h("div", { class: "charge-results charge-list" }, chargeTable(list, zone), olderButton(list));
  const save = downloadButton(t("charges.export"), () => exportOf(wanted, values.by, zone), { class: "primary" });
  return [
    h(PageHeader, { title: t("page.charges"), actions: [company.choice, save] }),
    h(ChargeFilters, { filters }),
    statusNote([{ error: mistake }, list, totals]),
    mistake === null && list.state !== "failed" && h("div", { class: "charge-results" }, summary(list, zone), details),
  ];
}

function firstPeriod({ period, from, until }, isOfSomething) {
  if (PERIODS.includes(period)) return period;
  if (from || until) return "range";
  return isOfSomething ? "all" : "month";
}

/** Return the API's filters for those of the page. */
const apiFilters = ({ driver, match, card, point, site, ...period }, company, zone) => ({
  ...span(period, zone),
  ...(!point && !site && company.query),
  [match === "whole" ? "driver_id" : "driver_contains"]: driver,
  id_tag: card,
  point_id: point,
  site_id: site,
});

/** Return why nodes would refuse these filters, or null. */
function mistakeIn({ from_ms: fromMs, until_ms: untilMs, id_tag: card }) {
  const detail = (untilMs <= fromMs && t("charges.backwards")) || (NO_CARD.test(card) && t("charges.bad_card"));
  return detail ? new Problem(422, { detail }, null) : null;
}

function ChargeFilters({ filters }) {
  const { period, driver, site, zone } = filters.values;
  const sites = useSites().data?.items ?? [];
  const select = (name, options) => selectFilter(filters, name, t(`charges.${name}`), options);
  const input = (name, props) => textFilter(filters, name, t(`charges.${name}`), props);
  const orAny = (name, options) => [["", t(`charges.any_${name}`)], ...options];
  const { pointOptions, zones } = useMemo(offeredByPoints, [points.count()]); // sorting thousands of names is slow
  const matches = [
    ["", t("charges.match_part")],
    ["whole", t("charges.match_whole")],
  ];
  const fields = [
    select(
      "period",
      PERIODS.map((each) => [each, t(`charges.period.${each}`)]),
    ),
    period === "range" && [input("from", { type: "date" }), input("until", { type: "date" })],
    input("driver", { type: "search", placeholder: t("charges.driver_hint") }),
    driver && select("match", matches),
    input("card", { placeholder: t("charges.card_hint") }),
    select("point", orAny("point", pointOptions)),
    (site || sites.length > 0) && select("site", orAny("site", byName(sites))),
    (zone || zones.length > 0) && select("zone", [["", OWN_ZONE], ...zones.map((each) => [each, each])]),
    select(
      "by",
      ["", "driver", "point"].map((each) => [each, t(`charges.by_${each || "charge"}`)]),
    ),
  ];
  return filterBar(filters, fields, "charge-filters");
}

/** Return the options of the user's points, and those of their time zones that aren't the browser's. */
function offeredByPoints() {
  const own = points.all().filter(({ node }) => mayManage(node));
  const zones = new Set(own.map(zoneOf).filter((each) => each && each !== OWN_ZONE));
  return { pointOptions: byName(own), zones: [...zones].sort() };
}

/** Return the figures of all charges that pass the filters, and what they are based on. */
function summary({ totals, data }, zone) {
  const figure = (name, value, note) => figureTile(t(`charges.${name}`), (data && value) || "–", note);
  const unbilled = sum(totals, "unbilled");
  const unbilledAmount = amounts(totals, "unbilled_minor");
  return [
    tiles(
      figure("count", count(sum(totals, "charges"))),
      figure("energy", `${quantity(sum(totals, "energy_wh") / 1000, 1)} kWh`),
      figure("amount", amounts(totals), unbilledAmount && t("charges.of_which", { amount: unbilledAmount })),
    ),
    smallText(joinWords([t("charges.basis", { zone }), unbilled > 0 && t("charges.not_exported", { n: unbilled })])),
  ];
}

function chargeTable({ items, state }, zone) {
  const end = ({ ended_ms: ms }) => (ms === null ? t("charges.now") : dateTime(ms, zone));
  const cost = (charge) => h("span", { class: "charge-cost" }, stateTag(charge), costOf(charge));
  return h(DataTable, {
    label: t("page.charges"),
    items,
    state,
    columns: [
      tableColumn("charges.end", (charge) => twoLines(end(charge), lasted(charge))),
      tableColumn("charges.driver", (charge) => twoLines(charge.driver_id, charge.id_tag)),
      tableColumn("charges.point", (charge) => twoLines(pointName(charge), charge.point_id)),
      tableColumn("charges.energy", energyOf, { numeric: true }),
      tableColumn("charges.amount", cost, { numeric: true }),
    ],
    href: (charge) => address("charges", charge.id),
    empty: emptyState("bolt", t("charges.none")),
  });
}

/** Return the request and the file's name of the export: the bills, or their totals `by` driver or point. */
function exportOf(filters, by, zone) {
  const name = fileName(t(by ? "charges.totals_file" : "charges.file"), filters, zone);
  if (by) return { path: "/v1/totals", values: { ...filters, by, format: "csv" }, name };
  const values = { ...filters, all_nodes: true, time: "ended", current: true, format: "csv", time_zone: zone };
  return { path: "/v1/bills", values, name };
}

/** Return the options of points or sites. Equal names get their ids. */
function byName(items) {
  const uses = new Map();
  for (const { name } of items) uses.set(name, (uses.get(name) ?? 0) + 1);
  return items
    .map(({ id, name }) => [id, uses.get(name) > 1 ? `${name} (${id})` : name])
    .sort((a, b) => a[1].localeCompare(b[1], language(), { numeric: true }));
}

/**
 * Return the filters of the chosen period.
 * @param {Record<string, string>} filters
 * @returns {{from_ms?: number, until_ms?: number}}
 */
function span({ period, from, until }, zone) {
  if (period === "all") return {};
  if (period === "today") return { from_ms: midnight(now(), 0, zone), until_ms: midnight(now(), 1, zone) };
  if (period === "range")
    return {
      from_ms: DATE.test(from) ? Math.max(0, dayStart(from, zone)) : undefined,
      until_ms: DATE.test(until) ? dayStart(until, zone, 1) : undefined,
    };
  return monthSpan(monthOf(now(), zone, period === "last_month" ? -1 : 0), zone);
}

/**
 * Return the name of an export, with the first and last day of its period.
 * @param {string} stem
 * @param {{from_ms?: number, until_ms?: number}} period
 */
function fileName(stem, { from_ms: fromMs, until_ms: untilMs }, zone) {
  const days = [fromMs, untilMs - 1].filter(Number.isFinite).map((ms) => localText(ms, zone).slice(0, 10));
  return `${[stem, ...new Set(days)].join("_")}.csv`;
}
