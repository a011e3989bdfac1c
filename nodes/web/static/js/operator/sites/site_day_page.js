// Operator's page of reservations: one day of a site with its waiting list, or the result of a search by driver.

import { get, missingNodes } from "../../core/api.js";
import { actionButton, buttonRow, primaryButton, setChildren, showText, smallText, stack } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { capital, duration, moment, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { iconButton } from "../../core/icons.js";
import { listReader } from "../../core/list_reader.js";
import { dataTable, filterBar, pageHeader, poll, section, statusNote, tableColumn } from "../../core/page_parts.js";
import { nameOfPoint, onPoints, points } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import { localText, midnight, timesOf } from "../../core/zones.js";
import { bookForVisitor, manageReservation, moveEntry, removeEntry } from "./booking_dialogs.js";
import { dayChart } from "./day_chart.js";
import { driverSearch } from "./driver_search.js";
import { dayOf, pointGroups, readReservations } from "./point_groups.js";
import { siteLabels } from "./sites.js";

const NO_ENTRIES = { items: [], missing: [] };
const POLL_MS = 5_000;
const ENTRIES_MAX = 1_000; // the API's limit

/** Show the page; returns a function that ends it. */
export function view(root, { query }) {
  let shown = null; // {zone, fromMs, untilMs, groupPoints} of the latest request
  let group; // the chosen group of points, if there is one
  const note = statusNote();
  const hint = smallText();
  const matchOptions = [
    ["", t("charges.match_part")],
    ["whole", t("charges.match_whole")],
  ];
  const filters = filterBar(
    [
      { name: "site", label: t("charges.site"), options: [], isWide: true },
      { name: "day", label: t("calendar.days"), type: "date" },
      { name: "driver", label: t("site_day.search"), type: "search", placeholder: t("charges.driver_hint") },
      { name: "match", label: t("charges.match"), options: matchOptions },
    ],
    query,
    read,
  );
  const chart = dayChart((reservation) => manageReservation(reservation, shown).then(read));
  const visitorButton = primaryButton(t("site_day.visitor"), () => bookForVisitor(shown).then(read));
  const line = dataTable({
    label: t("site_day.line"),
    columns: [
      tableColumn("booking.driver", (entry) => entry.driver_id),
      tableColumn("site_day.position", (entry) => String(entry.position)),
      tableColumn("operator.point", (entry) => (entry.point_id ? nameOfPoint(entry.point_id) : t("filter.any"))),
      tableColumn("site_day.time", wantedTime),
      tableColumn("site_day.until", (entry) => capital(moment(entry.wait_until_ms, shown.zone))),
      { label: "", wide: true, cell: entryButtons },
    ],
    key: ({ id }) => id,
    empty: t("site_day.nobody"),
  });

  function entryButtons(entry) {
    return buttonRow(
      actionButton(t("mine.move"), () => moveEntry(entry, shown).then(read)),
      actionButton(t("site_day.remove"), () => removeEntry(entry).then(read)),
    );
  }

  function wantedTime(entry) {
    if (entry.start_ms === null) return duration(entry.duration_s * 1000);
    return capital(windowText(entry.start_ms, entry.end_ms, shown.zone));
  }

  const lineSection = section(t("site_day.line"), {}, line.element);
  const dayPart = stack(note.element, chart.element, lineSection, hint);
  const reader = listReader({ key: () => [group?.id, shown.fromMs], load, show, note });
  const search = driverSearch(() => ({ name: filters.values().driver.trim(), match: filters.values().match }));

  /** Offer the groups of points, and set `group` and `shown` from the filters. */
  function chooseDay() {
    const { site, day } = filters.values();
    const groups = pointGroups();
    group = site ? groups.find(({ id }) => id === site) : groups[0];
    filters.offer("site", [...siteLabels(groups)]);
    filters.field("site").value = group?.id ?? site;
    shown = dayOf(group, Date.parse(day) ? timesOf(`${day}T12:00`, group?.time_zone)[0] : now());
    if (!day && document.activeElement !== filters.field("day")) filters.field("day").value = dateAfter(0);
  }

  async function load() {
    if (group === undefined) return { missing: points.missing };
    const span = { from_ms: shown.fromMs, until_ms: shown.untilMs };
    const [held, waiting] = await Promise.all([
      readReservations(group, span),
      group.isSite ? get("/v1/waiting", { site_id: group.id, limit: ENTRIES_MAX, ...span }) : NO_ENTRIES,
    ]);
    const kept = held.items.filter(({ status }) => !["CANCELED", "REJECTED"].includes(status));
    kept.sort((a, b) => a.start_ms - b.start_ms);
    return { kept, entries: waiting.items, hasMore: held.has_more || waiting.has_more, missing: missingNodes(waiting) };
  }

  function show(list, state) {
    if (list?.kept) chart.show(shown, group.points, list.kept);
    else chart.clear(state);
    line.show(list?.entries ?? [], state);
    lineSection.hidden = !group?.isSite || state === "failed";
    showText(hint, list?.hasMore && t("site_day.more"));
  }

  async function read() {
    const isSearch = filters.values().driver !== "";
    const dayFields = ["site", "day"].map((name) => filters.field(name).closest("label"));
    for (const element of [dayPart, ...dayFields, ...dayButtons]) element.hidden = isSearch;
    for (const element of [search.element, filters.field("match").closest("label")]) element.hidden = !isSearch;
    if (points.isLoaded) chooseDay();
    visitorButton.hidden = isSearch || group === undefined;
    if (isSearch) await search.read();
    else if (shown !== null) await reader.read();
  }

  const dateAfter = (days) => localText(midnight(shown.fromMs, days, shown.zone), shown.zone).slice(0, 10);
  const dayButton = (symbol, label, days) =>
    iconButton(symbol, label, () => shown && filters.set({ day: dateAfter(days) }), { class: "" });

  const dayButtons = [dayButton("back", t("site_day.previous"), -1), dayButton("forward", t("site_day.next"), 1)];
  setChildren(
    root,
    pageHeader({ title: t("page.reservations"), actions: [...dayButtons, visitorButton] }),
    filters.element,
    dayPart,
    search.element,
  );
  return endAll([reader.end, search.end, poll(read, POLL_MS), onPoints(() => group === undefined && read())]);
}
