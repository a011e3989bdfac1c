// Operator's page of points and sites, with the company; and the page of one point.

import { call, get, query as queryText } from "../../core/api.js";
import { askForFields } from "../../core/dialog.js";
import {
  actionButton,
  h,
  keyed,
  searchInput,
  setChildren,
  setText,
  showText,
  softText,
  statusText,
} from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { everywhere } from "../../core/everywhere.js";
import { formField } from "../../core/form_field.js";
import { compareTexts, moment } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { addStyles } from "../../core/lazy_view.js";
import {
  address,
  dataTable,
  pageHeader,
  section,
  setQuery,
  statusNote,
  tableColumn,
  twoLines,
} from "../../core/page_parts.js";
import { onPoints, points } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { toast } from "../../core/toast.js";
import { zoneOf } from "../../core/zones.js";
import { followNodes, nodes } from "../cluster.js";
import { siteList } from "../sites/site_list.js";
import { newPointPage, pointPage } from "./point_page.js";
import { fillRow, newRow } from "./point_row.js";

await addStyles("points.css");

const ROWS_FIRST = 25; // so that sites and the company stay within reach
const ROWS_MOST = 200;
const COMPANY_FIELDS = [
  { name: "name", key: "new.name", maxlength: 200 },
  { name: "address", key: "new.address", maxlength: 300 },
  { name: "tax_number", key: "receipt.tax_number", maxlength: 60 },
];
const byId = (a, b) => compareTexts(a.id, b.id);

/** Show the page; returns a function that ends it. */
export function view(root, { id, query }) {
  if (id !== null) return id === "new" ? newPointPage(root) : pointPage(root, id);
  let searched = query.q ?? "";
  const rows = h("tbody", { role: "rowgroup" });
  const count = statusText();
  const note = statusNote();
  const unread = statusText();
  let most = ROWS_FIRST;
  const more = actionButton(
    t("list.more"),
    () => {
      most = ROWS_MOST;
      draw();
      rows.children[ROWS_FIRST]?.querySelector("a").focus();
    },
    { class: "older" },
  );
  const search = searchInput(t("filter.text"), {
    value: searched,
    oninput: () => {
      searched = search.value.trim();
      setQuery({ q: searched });
      draw();
    },
  });
  const columns = ["point", "node", "power", "price", "service"].map((name) =>
    h("th", { scope: "col", role: "columnheader" }, t(`operator.${name}`)),
  );
  const table = h(
    "table",
    { class: "table", role: "table", "aria-label": t("operator.points") },
    h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, columns)),
    rows,
  ); // explicit roles: on phones, CSS shows the rows as cards, which removes the implicit ones
  const retired = dataTable({
    label: t("points.retired"),
    columns: [
      tableColumn("operator.point", (point) => twoLines(point.name, point.id)),
      tableColumn("points.is_retired", (point) => moment(point.retired_ms, zoneOf(point))),
    ],
    key: (point) => point.id,
    href: (point) => address("points", point.id),
  });
  const retiredPart = section(t("points.retired"), {}, retired.element);
  const sites = siteList({ chosen: query.site });
  const companies = companyList();
  setChildren(
    root,
    pageHeader({
      title: t("page.points"),
      actions: [h("a", { class: "button primary", href: address("points", "new") }, icon("plus"), t("operator.new"))],
    }),
    section(
      t("operator.points"),
      { actions: [h("div", { class: "search" }, icon("search"), search)] },
      note.element,
      h("div", { class: "card points-table" }, table),
      count,
      unread,
      more,
    ),
    retiredPart,
    sites.element,
    section(t("points.company"), {}, softText(t("points.company_help")), companies.element),
  );

  function draw() {
    const wanted = (all) => [...all].filter((point) => mayManage(point.node) && matches(point, searched)).sort(byId);
    const all = wanted(points.all());
    note.missing(points.missing.filter(mayManage));
    showText(unread, points.isLoaded && points.hasMore && t("operator.unread", { n: points.count() }));
    setText(
      count,
      all.length === 0 || !points.isLoaded
        ? t(!points.isLoaded ? "list.loading" : searched === "" ? "points.empty" : "operator.none")
        : all.length > most
          ? t("operator.most", { shown: most, all: all.length })
          : "",
    );
    more.hidden = all.length <= most || most === ROWS_MOST;
    keyed(rows, all.slice(0, most), (point) => point.id, newRow, fillRow);
    const gone = wanted(points.retired());
    retiredPart.hidden = gone.length === 0;
    retired.show(gone.slice(0, ROWS_MOST));
  }

  const ends = [
    onPoints(draw),
    sites.end,
    followNodes(() => {
      sites.read();
      companies.read();
    }),
  ];
  draw();
  return endAll(ends);
}

/** Return `{element, read}`: each node's company. `read()` asks the nodes that weren't asked yet. */
function companyList() {
  const companies = new Map();
  const path = (node) => `/v1/company${queryText({ node })}`;
  const table = dataTable({
    label: t("points.company"),
    columns: [
      tableColumn("operator.node", (node) => node),
      tableColumn(
        "new.name",
        (node) => {
          const company = companies.get(node);
          return company ? twoLines(company.name ?? t("points.no_company"), company.address) : "–";
        },
        { wide: true },
      ),
      tableColumn("receipt.tax_number", (node) => companies.get(node)?.tax_number),
      {
        label: "",
        cell: (node) =>
          actionButton(t("points.rename"), () => change(node), {
            disabled: !companies.has(node),
            "aria-label": t("points.rename_of", { node }),
          }),
      },
    ],
    key: (node) => node,
  });
  const ownNodes = () =>
    nodes()
      .map(({ id }) => id)
      .filter(mayManage);

  async function change(node) {
    const company = companies.get(node);
    const fields = Object.fromEntries(
      COMPANY_FIELDS.map(({ name, key, maxlength }) => [
        name,
        formField({ id: `company-${name}`, label: t(key), value: company[name] ?? "", maxlength }),
      ]),
    );
    const save = (body) => call("PUT", path(node), { body });
    if (
      !(await askForFields(t("points.rename_of", { node }), t("points.company_file"), fields, t("points.save"), save))
    )
      return;
    toast(t("points.renamed"));
    await read([node]);
  }

  async function read(asked = ownNodes().filter((node) => !companies.has(node))) {
    const readAt = async (node) => companies.set(node, await get(path(node)));
    if (asked.length > 0) await everywhere(readAt, asked).catch(() => {}); // the sites' note names the missing nodes
    table.show(ownNodes());
  }

  return { element: table.element, read };
}
