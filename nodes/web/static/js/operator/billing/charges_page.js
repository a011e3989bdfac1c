// The operator's list of all charges of the network, with filters, totals and export.

import { Problem } from "../../core/api.js";
import {
  amounts,
  chargeList,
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
} from "../../core/charge_parts.js";
import { h, setChildren, setText, smallText } from "../../core/dom.js";
import { downloadButton } from "../../core/download.js";
import { endAll } from "../../core/emitter.js";
import { joinWords, quantity } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { emptyState } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { lazyView } from "../../core/lazy_view.js";
import {
  address,
  dataTable,
  figureTile,
  filterBar,
  olderButton,
  pageHeader,
  poll,
  setQuery,
  statusNote,
  tableColumn,
  tiles,
  twoLines,
} from "../../core/page_parts.js";
import { onPoints, points } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import { localText, midnight, OWN_ZONE, zoneOf } from "../../core/zones.js";
import { followNodes, nodeStates } from "../cluster.js";
import { companyFilter } from "../company_filter.js";
import { readSites } from "../sites/sites.js";
import { totalsTable } from "./totals_table.js";

const REFRESH_MS = 20_000;
const PERIODS = ["today", "month", "last_month", "all", "range"];
const DATE = /^(19[7-9]|2\d\d)\d-\d\d-\d\d$/; // a year that is still being typed is no date
const loadCharge = () => import("./charge_view.js");

let listAddress = address("charges", null); // where a charge's page leads back to

export function view(root, { id, query: asked }) {
  if (id === null) return listView(root, asked);
  return lazyView(root, loadCharge, id, listAddress);
}

function listView(root, asked) {
  const list = chargeList();
  const zone = () => zoneOf({ time_zone: bar.values().zone || OWN_ZONE }) ?? OWN_ZONE;
  const select = (name, options, initial) => ({ name, label: t(`charges.${name}`), options, initial });
  const any = (name) => [["", t(`charges.any_${name}`)]];
  const isOfSomething = ["driver", "card", "point", "site"].some((name) => asked[name]);
  // A link to the charges of a driver or card means all of them. A point or site says itself whose it is.
  const company = companyFilter(read, { wanted: asked.company ?? (isOfSomething ? "" : undefined) });
  const period = PERIODS.includes(asked.period)
    ? asked.period
    : asked.from || asked.until
      ? "range"
      : isOfSomething
        ? "all"
        : "month";
  const bar = filterBar(
    [
      select(
        "period",
        PERIODS.map((each) => [each, t(`charges.period.${each}`)]),
        "month",
      ),
      { name: "from", label: t("charges.from"), type: "date" },
      { name: "until", label: t("charges.until"), type: "date" },
      { name: "driver", label: t("charges.driver"), type: "search", placeholder: t("charges.driver_hint") },
      select("match", [
        ["", t("charges.match_part")],
        ["whole", t("charges.match_whole")],
      ]),
      { name: "card", label: t("charges.card"), placeholder: t("charges.card_hint") },
      select("point", any("point")),
      select("site", any("site")),
      select("zone", [["", OWN_ZONE]]),
      select(
        "by",
        ["", "driver", "point"].map((each) => [each, t(`charges.by_${each || "charge"}`)]),
      ),
    ],
    { ...asked, period },
    read,
  );
  bar.element.classList.add("charge-filters");
  const figures = ["count", "energy", "amount"].map((name) => figureTile(t(`charges.${name}`)));
  const table = dataTable({
    label: t("page.charges"),
    columns: [
      tableColumn("charges.end", (charge) =>
        twoLines(charge.ended_ms === null ? t("charges.now") : dateTime(charge.ended_ms, zone()), lasted(charge)),
      ),
      tableColumn("charges.driver", (charge) => twoLines(charge.driver_id, charge.id_tag ?? "")),
      tableColumn("charges.point", (charge) => twoLines(pointName(charge), charge.point_id)),
      tableColumn("charges.energy", energyOf, { numeric: true }),
      tableColumn("charges.amount", (charge) => h("span", { class: "charge-cost" }, stateTag(charge), costOf(charge)), {
        numeric: true,
      }),
    ],
    key: (charge) => charge.id,
    href: (charge) => address("charges", charge.id),
    empty: emptyState("bolt", t("charges.none")),
  });
  const older = olderButton(async () => (await list.older()) && draw());
  const status = statusNote();
  const basis = smallText();
  const each = h("div", { class: "charge-results charge-list" }, table.element, older);
  const sums = h("div", {});
  const results = h("div", { class: "charge-results" }, tiles(figures), basis, each, sums);
  const save = downloadButton(t("charges.export"), exported, { class: "primary" });
  setChildren(
    root,
    pageHeader({ title: t("page.charges"), actions: [company.element, save] }),
    bar.element,
    status.element,
    results,
  );

  function filters() {
    const { driver, match, card, point, site } = bar.values();
    return {
      ...span(bar.values(), zone()),
      ...(!point && !site && company.query()),
      [match === "whole" ? "driver_id" : "driver_contains"]: driver.trim(),
      id_tag: card.trim(),
      point_id: point,
      site_id: site,
    };
  }

  function showFields() {
    const { period: chosen, driver, site, zone: named } = bar.values();
    const hasChoice = (name) => bar.field(name).options.length > 1;
    const shown = {
      from: chosen === "range",
      until: chosen === "range",
      match: driver,
      site: site || hasChoice("site"),
      zone: named || hasChoice("zone"),
    };
    for (const [name, isShown] of Object.entries(shown)) bar.field(name).closest("label").hidden = !isShown;
  }

  let turn = 0;
  async function read() {
    const mine = ++turn;
    // Also the defaults: without them, an address with a filter means all time and all companies.
    setQuery({ period: bar.values().period, company: company.name() });
    listAddress = location.hash;
    showFields();
    const wanted = filters();
    try {
      if (wanted.until_ms <= wanted.from_ms) throw new Problem(422, { detail: t("charges.backwards") }, null);
      if (/[^ -~]|.{37}/.test(wanted.id_tag)) throw new Problem(422, { detail: t("charges.bad_card") }, null);
      const { by } = bar.values();
      const values = { ...bar.values(), company: company.name() };
      const [isLatest, totals] = await Promise.all([list.first(wanted), by && totalsTable(by, wanted, values)]);
      if (!isLatest || mine !== turn) return;
      each.hidden = by !== "";
      setChildren(sums, totals || null);
      draw();
    } catch (error) {
      results.hidden = true; // they are of other filters
      status.failed(error);
    }
  }

  function draw() {
    const { totals } = list;
    const unbilled = sum(totals, "unbilled");
    results.hidden = false;
    status.missing(list.missing);
    figures[0].show(count(sum(totals, "charges")));
    figures[1].show(`${quantity(sum(totals, "energy_wh") / 1000, 1)} kWh`);
    figures[2].show(
      amounts(totals) || "–",
      amounts(totals, "unbilled_minor") && t("charges.of_which", { amount: amounts(totals, "unbilled_minor") }),
    );
    setText(
      basis,
      joinWords([t("charges.basis", { zone: zone() }), unbilled > 0 && t("charges.not_exported", { n: unbilled })]),
    );
    table.show(list.items, list.missing.length > 0 ? "partial" : "whole");
    older.hidden = list.cursor === null;
  }

  function exported() {
    const { by } = bar.values();
    if (by !== "")
      return {
        path: "/v1/totals",
        values: { ...filters(), by, format: "csv" },
        name: fileName(t("charges.totals_file"), filters(), zone()),
      };
    const values = { ...filters(), all_nodes: true, time: "ended", current: true, format: "csv", time_zone: zone() };
    return { path: "/v1/bills", values, name: fileName(t("charges.file"), filters(), zone()) };
  }

  let offered = 0;
  function offerPoints() {
    if (offered === points.count()) return;
    offered = points.count();
    const own = points.all().filter(({ node }) => mayManage(node));
    const zones = new Set(own.map(zoneOf).filter((each) => each && each !== OWN_ZONE));
    bar.offer("point", [...any("point"), ...byName(own)]);
    bar.offer("zone", [["", OWN_ZONE], ...[...zones].sort().map((each) => [each, each])]);
    showFields();
  }

  let sitesOf = "";
  async function offerSites() {
    if (sitesOf === nodeStates()) return;
    sitesOf = nodeStates();
    const { items: sites } = await readSites().catch(() => ({ items: [] }));
    bar.offer("site", [...any("site"), ...byName(sites)]);
    showFields();
  }

  // Reading again would drop older pages, or the focus in the totals.
  const isSettled = () => list.pages > 1 || sums.firstChild !== null;
  offerPoints();
  return endAll([
    company.end,
    poll(() => isSettled() || read(), REFRESH_MS),
    onPoints(offerPoints),
    followNodes(offerSites),
  ]);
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
