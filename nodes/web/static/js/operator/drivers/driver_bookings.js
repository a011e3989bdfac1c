// The section of a driver's page with the reservations and waiting entries that are ahead.

import { h } from "preact";
import { get, joinPages } from "../../core/api.js";
import { capital, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { submit } from "../../core/outbox.js";
import { nameOfPoint } from "../../core/point_store.js";
import { silenceText } from "../../core/problems.js";
import { cancelSeveral, showResults } from "../../core/ui/cancel_several.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { Section, statusNote } from "../../core/ui/page_parts.js";
import { pointOf } from "../../core/waiting.js";
import { zoneOf } from "../../core/zones.js";

const MOST = 500;
const POLL_MS = 5_000;

const isWaiting = ({ status }) => status === "WAITING";

function placeOf(booking) {
  const name = booking.point_id ? nameOfPoint(booking.point_id) : (pointOf(booking)?.site_name ?? booking.site_id);
  return isWaiting(booking) ? t("drivers.waits_for", { name }) : name;
}

function timeOf(booking) {
  return booking.start_ms ? capital(windowText(booking.start_ms, booking.end_ms, zoneOf(pointOf(booking)))) : "–";
}

/** Resolve to `{items, missing}`: a driver's bookings that are ahead, soonest first. */
async function readBookings(name) {
  const values = { driver_id: name, limit: MOST };
  const entries = await get("/v1/waiting", values); // first, because an entry may become a reservation meanwhile
  const { items, missing } = joinPages([entries, await get("/v1/reservations", { ...values, active: true })]);
  const ahead = items.filter(({ status }) => ["WAITING", "RESERVED"].includes(status));
  return { items: ahead.sort((one, other) => one.start_ms - other.start_ms), missing };
}

/** The section. */
export function DriverBookings({ name }) {
  const reading = useRead(["bookings of", name], () => readBookings(name), POLL_MS);
  const bookings = reading.data?.items ?? [];
  const table = h(DataTable, {
    label: t("drivers.bookings"),
    items: bookings,
    state: reading.state,
    columns: [tableColumn("drivers.booked_time", timeOf), tableColumn("operator.point", placeOf)],
    empty: t("ahead.none"),
  });
  async function cancelAll() {
    const { missing } = reading.data;
    const lines = await cancelSeveral(bookings, (request) => submit(request).finished, {
      question: t("drivers.cancel_all_ask", { name }),
      yes: t("drivers.cancel_all"),
      gap: missing.length > 0 && t("drivers.cancel_all_missing", { name, why: silenceText(missing) }),
      isOperators: true,
    });
    await showResults(t("drivers.cancel_all"), lines);
  }
  const cancel = actionButton(t("drivers.cancel_all"), cancelAll);
  return h(Section, { title: t("drivers.bookings") }, statusNote(reading), table, bookings.length > 0 && cancel);
}
