// A table whose rows become cards where it is narrow. Roles are explicit, because CSS that makes cards removes the
// implicit ones.

import "./page_parts.js";
import { h } from "preact";
import { joinWords } from "../format.js";
import { t } from "../i18n.js";
import { emptyText, linkTo } from "./elements.js";

/** Return a column whose label is the text of `key`. */
export const tableColumn = (key, cell, more) => ({ label: t(key), cell, ...more });

/**
 * The table. A column is `{label, cell(item), numeric, wide, hiddenLabel}`, or falsy. The first one heads its row, and
 * links to `href(item)`. `state` is that of `useRead`: only a whole list is called `empty`. `look` is a class; other
 * props are those of the table's frame.
 */
export function DataTable({
  label,
  columns: all,
  items,
  keyOf = ({ id }) => id,
  href,
  empty = "",
  state = "whole",
  look = "",
  ...props
}) {
  const columns = all.filter(Boolean);
  const hasRows = items.length > 0;
  const nothing = typeof empty === "string" ? emptyText(empty) : empty;
  const instead = { whole: nothing, loading: emptyText(t("loading")) }[state];
  const rows = items.map((item) => h(Row, { key: keyOf(item), item, columns, target: href?.(item) }));
  const table = h(
    "table",
    { role: "table", "aria-label": label, hidden: !hasRows },
    h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, columns.map(columnHead))),
    h("tbody", { role: "rowgroup" }, rows),
  );
  return h(
    "div",
    { class: `card data-table ${look}`, hidden: !hasRows && !instead, ...props },
    table,
    h("div", { role: "status", hidden: hasRows }, instead),
  );
}

const classOf = ({ numeric, wide }, isBlank = false) =>
  joinWords([numeric && "numeric", wide && "whole", isBlank && "blank"]);

const columnHead = (column) =>
  h(
    "th",
    { scope: "col", role: "columnheader", class: classOf(column) },
    column.label || h("span", { class: "hidden" }, column.hiddenLabel ?? t("actions")),
  );

function Row({ item, columns: [first, ...others], target }) {
  function follow({ target: pressed }) {
    const isOnControl = pressed.closest("a, button, input, select, label, summary") !== null;
    if (target && !isOnControl && getSelection().isCollapsed) location.assign(target);
  }
  function cell(column) {
    const content = column.cell(item);
    const isBlank = [content].flat().every((part) => !part && part !== 0);
    return h("td", { role: "cell", class: classOf(column, isBlank), "data-label": column.label }, content);
  }
  const name = first.cell(item);
  const head = h("th", { scope: "row", role: "rowheader" }, target ? linkTo(target, name) : name);
  return h("tr", { role: "row", class: target ? "leads" : null, onClick: follow }, head, others.map(cell));
}
