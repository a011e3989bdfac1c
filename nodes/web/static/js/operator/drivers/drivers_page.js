// The operator's list of drivers.

import { h } from "preact";
import { address } from "../../core/address.js";
import { t } from "../../core/i18n.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, primaryButton } from "../../core/ui/elements.js";
import { filterBar, textFilter, useFilters } from "../../core/ui/filter_bar.js";
import { usePages } from "../../core/ui/hooks.js";
import { emptyState, icon } from "../../core/ui/icons.js";
import { olderButton, PageHeader, statusNote, tag } from "../../core/ui/page_parts.js";
import { DriverPage, isUsed, POLL_MS } from "./driver_view.js";
import { importDrivers } from "./import_dialog.js";
import { invite } from "./invite_dialog.js";

const PAGE = 50;

/** The list, or the page of the driver with this id. */
export const View = ({ id, query }) => (id === null ? h(DriversPage, { query }) : h(DriverPage, { spelling: id }));

function stateOf({ blocked, devices }) {
  if (blocked) return tag(t("drivers.blocked"), "bad");
  if (devices.some(isUsed)) return tag(t("drivers.signed_in"), "good");
  return devices.length > 0 && tag(t("drivers.invited"), "warn");
}

function DriversPage({ query }) {
  const filters = useFilters(query, { q: "" });
  const { q } = filters.values;
  const list = usePages("/v1/drivers", { q: q.slice(0, 100), limit: PAGE }, POLL_MS);
  const table = h(DataTable, {
    label: t("page.drivers"),
    items: list.items,
    state: list.state,
    columns: [
      tableColumn("drivers.name", ({ id }) => id),
      tableColumn("drivers.devices", ({ devices }) => devices.filter(isUsed).length, { numeric: true }),
      tableColumn("page.cards", ({ cards }) => cards, { numeric: true }),
      tableColumn("drivers.state", stateOf),
    ],
    href: ({ id }) => address("drivers", id),
    empty: emptyState("person", t(q === "" ? "drivers.none" : "drivers.no_match")),
  });
  const actions = [
    actionButton(t("import.title"), importDrivers),
    primaryButton([icon("link"), t("drivers.invite")], () => invite()),
  ];
  return [
    h(PageHeader, { title: t("page.drivers"), actions }),
    statusNote(list),
    filterBar(filters, textFilter(filters, "q", t("drivers.search"), { type: "search" })),
    table,
    olderButton(list, t("drivers.more")),
  ];
}
