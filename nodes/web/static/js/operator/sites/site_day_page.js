// Operator's page of one day at a site: the reservations of each point, and the waiting list.

import { get, missingNodes } from "../../core/api.js";
import { actionButton, buttonRow, primaryButton, setChildren, showText, smallText } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { capital, compareTexts, duration, moment, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { iconButton } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { dataTable, filterBar, pageHeader, poll, section, statusNote, tableColumn } from "../../core/page_parts.js";
import { nameOfPoint, onPoints, points } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import { localText, midnight, timesOf, zoneOf } from "../../core/zones.js";
import { bookForVisitor, manageReservation, moveEntry, removeEntry } from "./booking_dialogs.js";
import { dayChart } from "./day_chart.js";

const POLL_MS = 5_000;
const ENTRIES_MAX = 1_000; // the API's limit

/** Show the page; returns a function that ends it. */
export function view(root, { query }) {
  let shown = null; // {zone, fromMs, untilMs, sitePoints} of the latest request
  const note = statusNote();
  const hint = smallText();
  const filters = filterBar(
    [
      { name: "site", label: t("charges.site"), options: [] },
      { name: "day", label: t("calendar.days"), type: "date" },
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

  /** Offer the sites, and return the points of the chosen one. Reading the sites themselves would load their prices. */
  function chosenPoints() {
    const inSites = points.all().filter((point) => point.site_id && mayManage(point.node));
    const names = new Map(inSites.map((point) => [point.site_id, point.site_name]));
    const siteId = filters.values().site || inSites[0]?.site_id;
    filters.offer(
      "site",
      [...names].sort((a, b) => compareTexts(a[1], b[1])),
    );
    filters.field("site").value = siteId;
    return inSites.filter((point) => point.site_id === siteId).sort((a, b) => compareTexts(a.name, b.name));
  }

  async function read() {
    const own = chosenPoints();
    visitorButton.hidden = own.length === 0;
    if (own.length === 0) {
      chart.clear();
      line.show([]);
      return;
    }
    const siteId = own[0].site_id;
    const zone = zoneOf(own[0]);
    const chosenDay = filters.values().day;
    const noonMs = Date.parse(chosenDay) ? timesOf(`${chosenDay}T12:00`, zone)[0] : now();
    const asked = { zone, fromMs: midnight(noonMs, 0, zone), untilMs: midnight(noonMs, 1, zone), sitePoints: own };
    const span = { from_ms: asked.fromMs, until_ms: asked.untilMs };
    shown = asked;
    if (!chosenDay && document.activeElement !== filters.field("day")) filters.field("day").value = dateAfter(0);
    try {
      const [held, waiting] = await Promise.all([
        get(`/v1/sites/${encodeURIComponent(siteId)}/reservations`, span),
        get("/v1/waiting", { site_id: siteId, limit: ENTRIES_MAX, ...span }),
      ]);
      if (shown !== asked) return; // another day or site was chosen meanwhile
      const kept = held.items.filter(({ status }) => !["CANCELED", "REJECTED"].includes(status));
      kept.sort((a, b) => a.start_ms - b.start_ms);
      chart.show(asked, kept);
      line.show(waiting.items);
      note.missing(missingNodes(waiting));
      showText(hint, (held.has_more || waiting.has_more) && t("site_day.more"));
    } catch (error) {
      note.failed(error);
    }
  }

  const dateAfter = (days) => localText(midnight(shown.fromMs, days, shown.zone), shown.zone).slice(0, 10);
  const dayButton = (symbol, label, days) =>
    iconButton(symbol, label, () => shown && filters.set({ day: dateAfter(days) }), { class: "" });

  const actions = [
    dayButton("back", t("site_day.previous"), -1),
    dayButton("forward", t("site_day.next"), 1),
    visitorButton,
  ];
  setChildren(
    root,
    pageHeader({ title: t("page.reservations"), actions }),
    note.element,
    filters.element,
    chart.element,
    section(t("site_day.line"), {}, line.element, hint),
  );
  return endAll([poll(read, POLL_MS), onPoints(() => shown === null && read())]);
}
