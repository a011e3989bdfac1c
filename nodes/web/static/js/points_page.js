// Operator's page of points and sites.

import { down, followNodes, nodes, present } from "./cluster.js";
import { h, keyed, setChildren, setText } from "./dom.js";
import { matches } from "./filters.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { mayManage } from "./identity.js";
import { fillRow, newRow } from "./operator_row.js";
import { pageHeader, section } from "./page_parts.js";
import { pointForm } from "./point_form.js";
import { onPoints, points, storePoint } from "./point_store.js";
import { siteList } from "./site_list.js";
import { toast } from "./toast.js";

const ROWS_MOST = 200;
let searched = "";

/** Show the page; returns a function that ends it. */
export function view(root) {
  const rows = h("tbody", { role: "rowgroup" });
  const count = h("p", { class: "soft small", role: "status" });
  const search = h("input", { type: "search", placeholder: t("filter.text"), "aria-label": t("filter.text"), value: searched, oninput: () => { searched = search.value.trim(); drawRows(); } });
  const columns = ["point", "node", "power", "price", "service"].map((name) => h("th", { scope: "col", role: "columnheader" }, t(`operator.${name}`)));
  const table = h("table", { class: "table", role: "table" }, h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, columns)), rows); // explicit roles: on phones, CSS shows the rows as cards, which removes the implicit ones
  const form = pointForm({ nodes: () => nodes().map(({ id }) => id).filter(mayManage), onCreated: (point) => { storePoint(point); toast(t("operator.created", { name: point.name })); } });
  const sites = siteList({ down });
  setChildren(
    root,
    pageHeader({ title: t("page.points") }),
    section(t("operator.points"), { actions: [h("div", { class: "search" }, icon("search"), search)] }, h("div", { class: "scrolls", tabindex: 0, role: "group", "aria-label": t("operator.points") }, table), count),
    section(t("operator.new"), {}, form.element),
    sites.element,
  );

  function drawRows() {
    const all = [...points.all()].filter((point) => mayManage(point.node) && matches(point, searched)).sort((a, b) => a.id.localeCompare(b.id, undefined, { numeric: true }));
    setText(count, all.length === 0 ? t(!points.isLoaded ? "list.loading" : searched === "" ? "operator.empty" : "operator.none") : all.length > ROWS_MOST ? t("operator.most", { shown: ROWS_MOST, all: all.length }) : "");
    keyed(rows, all.slice(0, ROWS_MOST), ({ id }) => id, newRow, fillRow);
  }

  const ends = [onPoints(drawRows), sites.end, followNodes(() => { form.offer(); sites.read(present()); })];
  drawRows();
  return () => ends.forEach((end) => end());
}
