// The charges of a list as totals per driver or per point.

import { h } from "preact";
import { address } from "../../core/address.js";
import { energy, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { nameOfPoint } from "../../core/point_store.js";
import { count } from "../../core/ui/charge_parts.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { smallText, stack } from "../../core/ui/elements.js";
import { twoLines } from "../../core/ui/page_parts.js";

/** The table, most energy first. `filters` are those of the page, which a row's link to its charges keeps. */
export function TotalsTable({ totals, filters }) {
  const { by } = filters;
  const { items = [], has_more: hasMore } = totals.data ?? {};
  const numeric = { numeric: true };
  const nameOf = ({ id, staff_number: staffNumber }) =>
    by === "point"
      ? twoLines(nameOfPoint(id), id)
      : twoLines(id, staffNumber && `${t("drivers.staff_number")}: ${staffNumber}`);
  const table = h(DataTable, {
    label: t(`charges.by_${by}`),
    items: items.toSorted((a, b) => b.energy_wh - a.energy_wh),
    state: totals.state,
    columns: [
      tableColumn(`charges.${by}`, nameOf),
      tableColumn("charges.count", (row) => count(row.charges), numeric),
      tableColumn("charges.energy", (row) => energy(row.energy_wh), numeric),
      tableColumn("charges.amount", (row) => money(row.incl_minor, row.currency), numeric),
    ],
    keyOf: (row) => row.currency + row.id,
    href: ({ id }) =>
      address("charges", null, { ...filters, by: "", [by]: id, ...(by === "driver" && { match: "whole" }) }),
    empty: t("charges.none"),
  });
  return stack(hasMore && smallText(t("charges.totals_cut", { count: count(items.length) })), table);
}
