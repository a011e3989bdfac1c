// The charges of a list as totals per driver or per point.

import { get } from "../../core/api.js";
import { count } from "../../core/charge_parts.js";
import { smallText, stack } from "../../core/dom.js";
import { energy, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { address, dataTable, tableColumn, twoLines } from "../../core/page_parts.js";
import { nameOfPoint } from "../../core/point_store.js";

/**
 * Resolve to the table, most energy first. `by`: driver or point. `filters` are those of the API, and `values` those of
 * the page, which a row's link to its charges keeps.
 */
export async function totalsTable(by, filters, values) {
  const { items, has_more: hasMore } = await get("/v1/totals", { ...filters, by });
  const numeric = { numeric: true };
  const table = dataTable({
    label: t(`charges.by_${by}`),
    columns: [
      tableColumn(`charges.${by}`, ({ id, staff_number: staffNumber }) =>
        by === "point"
          ? twoLines(nameOfPoint(id), id)
          : twoLines(id, staffNumber && `${t("drivers.staff_number")}: ${staffNumber}`),
      ),
      tableColumn("charges.count", (row) => count(row.charges), numeric),
      tableColumn("charges.energy", (row) => energy(row.energy_wh), numeric),
      tableColumn("charges.amount", (row) => money(row.incl_minor, row.currency), numeric),
    ],
    key: (row) => row.currency + row.id,
    href: ({ id }) =>
      address("charges", null, { ...values, by: "", [by]: id, ...(by === "driver" && { match: "whole" }) }),
    empty: t("charges.none"),
  });
  table.show(items.sort((a, b) => b.energy_wh - a.energy_wh));
  return stack(hasMore && smallText(t("charges.totals_cut", { count: count(items.length) })), table.element);
}
