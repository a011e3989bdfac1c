// Operator's page of points and sites, with the company; and the page of one point.

import { h } from "preact";
import { useState } from "preact/hooks";
import { address, setQuery } from "../../core/address.js";
import { compareTexts, moment } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { addStyles } from "../../core/page.js";
import { points } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, buttonLink, searchInput, statusText } from "../../core/ui/elements.js";
import { useShowMore } from "../../core/ui/hooks.js";
import { icon } from "../../core/ui/icons.js";
import { PageHeader, Section, statusNote, twoLines } from "../../core/ui/page_parts.js";
import { zoneOf } from "../../core/zones.js";
import { SiteList } from "../sites/site_list.js";
import { CompanySection } from "./company_section.js";
import { NewPointPage, PointPage } from "./point_page.js";
import { PointRow } from "./point_row.js";

await addStyles("points.css");

const ROWS_FIRST = 25; // so that sites and the company stay within reach
const ROWS_MOST = 200;
const COLUMNS = ["point", "node", "power", "price", "service"];

/** The page of all points, of a new point, or of the point with this id. */
export function View({ id, query }) {
  if (id === null) return h(PointsPage, { query });
  return id === "new" ? h(NewPointPage) : h(PointPage, { id });
}

function PointsPage({ query }) {
  const [typed, setTyped] = useState(query.q ?? "");
  const searched = typed.trim();
  function onInput({ target }) {
    setTyped(target.value);
    setQuery({ q: target.value.trim() });
  }
  const isWanted = (point) => mayManage(point.node) && matches(point, searched);
  const wanted = (all) => all.filter(isWanted).sort((a, b) => compareTexts(a.id, b.id));
  const search = h(
    "div",
    { class: "search" },
    icon("search"),
    searchInput(t("filter.text"), { value: typed, onInput }),
  );
  const create = buttonLink(address("points", "new"), [icon("plus"), t("operator.new")], "primary");
  return [
    h(PageHeader, { title: t("page.points"), actions: create }),
    h(
      Section,
      { title: t("operator.points"), actions: search },
      h(PointTable, { found: wanted(points.all()), searched }),
    ),
    h(RetiredPoints, { found: wanted(points.retired()) }),
    h(SiteList, { wantedId: query.site }),
    h(CompanySection),
  ];
}

/** The table. Its roles are explicit: on phones, CSS shows the rows as cards, which removes the implicit ones. */
function PointTable({ found, searched }) {
  const { count, showMore, refAt } = useShowMore(ROWS_FIRST, ROWS_MOST);
  const heads = COLUMNS.map((name) => h("th", { scope: "col", role: "columnheader" }, t(`operator.${name}`)));
  const rows = found.slice(0, count).map((point, at) => h(PointRow, { key: point.id, point, linkRef: refAt(at) }));
  const table = h(
    "table",
    { class: "table", role: "table", "aria-label": t("operator.points") },
    h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, heads)),
    h("tbody", { role: "rowgroup" }, rows),
  );
  function countText() {
    if (!points.isLoaded) return t("list.loading");
    if (found.length === 0) return t(searched === "" ? "points.empty" : "operator.none");
    return found.length > count && t("operator.most", { shown: count, all: found.length });
  }
  return [
    statusNote({ data: { missing: points.missing.filter(mayManage) } }),
    h("div", { class: "card points-table" }, table),
    statusText(countText()),
    points.isLoaded && points.hasMore && statusText(t("operator.unread", { n: points.count() })),
    found.length > count && count < ROWS_MOST && actionButton(t("list.more"), showMore, { class: "older" }),
  ];
}

function RetiredPoints({ found }) {
  const table = h(DataTable, {
    label: t("points.retired"),
    items: found.slice(0, ROWS_MOST),
    columns: [
      tableColumn("operator.point", (point) => twoLines(point.name, point.id)),
      tableColumn("points.is_retired", (point) => moment(point.retired_ms, zoneOf(point))),
    ],
    href: (point) => address("points", point.id),
  });
  return found.length > 0 && h(Section, { title: t("points.retired") }, table);
}
