// The section of a driver's page with the reservations and waiting entries that are ahead.

import { h } from "preact";
import { get, joinPages } from "../../core/api.js";
import { capital, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { callIfUnchanged, isOutdated, pathOf } from "../../core/if_unchanged.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { silenceText, toastError } from "../../core/problems.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { confirm, inform } from "../../core/ui/dialog.js";
import { actionButton, stack } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { Section, statusNote } from "../../core/ui/page_parts.js";
import { changeNote } from "../../core/ui/present_booking.js";
import { zoneOf } from "../../core/zones.js";

const MOST = 500;
const POLL_MS = 5_000;

const isWaiting = ({ status }) => status === "WAITING";
const pointOf = ({ point_id, site_id }) =>
  point_id ? points.get(point_id) : points.all().find((point) => point.site_id === site_id);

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
  const cancel = actionButton(t("drivers.cancel_all"), () => cancelAll(name, bookings).catch(toastError));
  return h(Section, { title: t("drivers.bookings") }, statusNote(reading), table, bookings.length > 0 && cancel);
}

/**
 * Cancel the bookings as the user saw them, and ask again, with a `change` note, if any is left. Entries come first, so
 * that none of them gets a point that the driver's own cancellation frees. Throws the first other failure.
 */
async function cancelAll(name, bookings, change = null) {
  const seen = bookings.toSorted((one, other) => Number(isWaiting(other)) - Number(isWaiting(one)));
  const lines = seen.map((booking) => h("li", {}, h("strong", {}, timeOf(booking)), placeOf(booking)));
  const content = change && stack(change, h("ul", { class: "day-list", tabindex: 0 }, lines));
  const question = t("drivers.cancel_all_ask", { name });
  if (!(await confirm(question, t("drivers.cancel_all"), t("mine.cancel_no"), content))) return;
  const failures = [];
  for (const booking of seen)
    await callIfUnchanged(booking, "DELETE", `${pathOf(booking)}?by=operator`).catch((error) => failures.push(error));
  const failure = failures.find((error) => !isOutdated(error));
  if (failure !== undefined) throw failure;
  const left = await readBookings(name);
  if (left.items.length > 0) await cancelAll(name, left.items, changeNote(t("changed.some")));
  else if (left.missing.length > 0)
    await inform(t("drivers.cancel_all_missing", { name, why: silenceText(left.missing) }));
}
