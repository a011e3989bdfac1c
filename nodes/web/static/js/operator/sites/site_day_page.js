// Operator's page of reservations: one day of a site with its waiting list, or the result of a search by driver.

import { h } from "preact";
import { useState } from "preact/hooks";
import { get, missingNodes } from "../../core/api.js";
import { capital, duration, moment, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, buttonRow, primaryButton, smallText, stack } from "../../core/ui/elements.js";
import { filterBar, selectFilter, textFilter, useFilters } from "../../core/ui/filter_bar.js";
import { useRead } from "../../core/ui/hooks.js";
import { iconButton } from "../../core/ui/icons.js";
import { PageHeader, Section, statusNote } from "../../core/ui/page_parts.js";
import { localText, midnight, timesOf } from "../../core/zones.js";
import { bookForVisitor, manageReservation } from "./booking_dialogs.js";
import { DayChart } from "./day_chart.js";
import { DriverSearch } from "./driver_search.js";
import { dayOf, POLL_MS, pointGroups, readReservations } from "./point_groups.js";
import { siteLabels } from "./sites.js";
import { moveEntry, removeEntry } from "./waiting_dialogs.js";

const ENTRIES_MAX = 1_000; // the API's limit

/** Return the date of a day of `dayOf`, some days later. */
const dateAfter = ({ fromMs, zone }, days) => localText(midnight(fromMs, days, zone), zone).slice(0, 10);

/** The page. */
export function View({ query }) {
  const filters = useFilters(query, { site: "", day: "", driver: "", match: "" });
  const { site, day: date, driver, match } = filters.values;
  const groups = pointGroups();
  const group = site ? groups.find(({ id }) => id === site) : groups[0];
  const day = dayOf(group, Date.parse(date) ? timesOf(`${date}T12:00`, group?.time_zone)[0] : now());
  const dayButton = (symbol, label, days) =>
    iconButton(symbol, label, () => filters.set({ day: dateAfter(day, days) }), { class: "" });
  const actions = driver === "" && [
    dayButton("back", t("site_day.previous"), -1),
    dayButton("forward", t("site_day.next"), 1),
    group && primaryButton(t("site_day.visitor"), () => bookForVisitor(day)),
  ];
  return [
    h(PageHeader, { title: t("page.reservations"), actions }),
    h(DayFilters, { filters, groups, group, day }),
    driver === "" ? h(SiteDay, { group, day }) : h(DriverSearch, { name: driver, match }),
  ];
}

/** The filters. An empty one shows the group or the day that the page has chosen, unless the user is editing it. */
function DayFilters({ filters, groups, group, day }) {
  const [isEditingDay, setEditingDay] = useState(false);
  const { typed, values } = filters;
  const date = typed.day || (isEditingDay ? undefined : dateAfter(day, 0)); // undefined leaves the input alone
  const shown = { ...filters, typed: { ...typed, site: group?.id ?? typed.site, day: date } };
  const dayProps = { type: "date", onKeyDown: () => setEditingDay(true), onBlur: () => setEditingDay(false) };
  const matches = [
    ["", t("charges.match_part")],
    ["whole", t("charges.match_whole")],
  ];
  return filterBar(filters, [
    values.driver === "" && [
      selectFilter(shown, "site", t("charges.site"), [...siteLabels(groups)], "grows"),
      textFilter(shown, "day", t("calendar.days"), dayProps),
    ],
    textFilter(filters, "driver", t("site_day.search"), { type: "search", placeholder: t("charges.driver_hint") }),
    values.driver !== "" && selectFilter(filters, "match", t("charges.match"), matches),
  ]);
}

async function readDay(group, { fromMs, untilMs }) {
  const span = { from_ms: fromMs, until_ms: untilMs };
  const [held, waiting] = await Promise.all([
    readReservations(group, span),
    group.isSite ? get("/v1/waiting", { site_id: group.id, limit: ENTRIES_MAX, ...span }) : { items: [] },
  ]);
  const kept = held.items.filter(({ status }) => !["CANCELED", "REJECTED"].includes(status));
  const reservations = kept.sort((a, b) => a.start_ms - b.start_ms);
  return {
    reservations,
    entries: waiting.items,
    hasMore: held.has_more || waiting.has_more,
    missing: missingNodes(waiting),
  };
}

/** The reservations and the waiting list of a group of points on one day. */
function SiteDay({ group, day }) {
  const key = group && ["site day", group.id, group.points.map(({ id }) => id), day.fromMs];
  const ofGroup = useRead(key, () => readDay(group, day), POLL_MS);
  const reading = group || !points.isLoaded ? ofGroup : withoutGroup();
  const { reservations, entries = [], hasMore } = (reading.state !== "failed" && reading.data) || {};
  return stack(
    statusNote(reading),
    h(DayChart, {
      day,
      reservations,
      state: reading.state,
      onChoose: (reservation) => manageReservation(reservation, day),
    }),
    group?.isSite && reading.state !== "failed" && h(WaitingLine, { entries, state: reading.state, day }),
    hasMore && smallText(t("site_day.more")),
  );
}

/** Return what stands in place of a read if no known point is in the wanted group. */
const withoutGroup = () => ({
  data: { missing: points.missing },
  state: points.missing.length > 0 ? "partial" : "whole",
});

function WaitingLine({ entries, state, day }) {
  const wantedTime = ({ start_ms: startMs, end_ms: endMs, duration_s: durationS }) =>
    startMs === null ? duration(durationS * 1000) : capital(windowText(startMs, endMs, day.zone));
  const buttons = (entry) =>
    buttonRow(
      actionButton(t("mine.move"), () => moveEntry(entry, day)),
      actionButton(t("site_day.remove"), () => removeEntry(entry)),
    );
  const table = h(DataTable, {
    label: t("site_day.line"),
    items: entries,
    state,
    columns: [
      tableColumn("booking.driver", (entry) => entry.driver_id),
      tableColumn("site_day.position", (entry) => entry.position),
      tableColumn("operator.point", (entry) => (entry.point_id ? nameOfPoint(entry.point_id) : t("filter.any"))),
      tableColumn("site_day.time", wantedTime),
      tableColumn("site_day.until", (entry) => capital(moment(entry.wait_until_ms, day.zone))),
      { label: "", wide: true, cell: buttons },
    ],
    empty: t("site_day.nobody"),
  });
  return h(Section, { title: t("site_day.line") }, table);
}
