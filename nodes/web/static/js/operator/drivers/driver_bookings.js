// The section of a driver's page with the reservations and waiting entries that are ahead.

import { get, joinPages } from "../../core/api.js";
import { confirm, inform } from "../../core/dialog.js";
import { actionButton, h, setChildren, stack } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { capital, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { callIfUnchanged, isOutdated, pathOf } from "../../core/if_unchanged.js";
import { listReader } from "../../core/list_reader.js";
import { dataTable, poll, section, statusNote, tableColumn } from "../../core/page_parts.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { changeNote } from "../../core/present_booking.js";
import { silenceText, toastError } from "../../core/problems.js";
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

/** Fill `root` with the section. Returns a function that ends it. */
export function bookingsSection(root, name) {
  let shown = [];
  const note = statusNote();
  const cancelling = actionButton(t("drivers.cancel_all"), () => cancelAll(shown), { hidden: true });
  const table = dataTable({
    label: t("drivers.bookings"),
    columns: [tableColumn("drivers.booked_time", timeOf), tableColumn("operator.point", placeOf)],
    key: ({ id }) => id,
    empty: t("ahead.none"),
  });

  async function list(path, values, status) {
    const page = await get(path, { ...values, driver_id: name, limit: MOST });
    return { ...page, items: page.items.filter((booking) => booking.status === status) };
  }

  const entries = () => list("/v1/waiting", {}, "WAITING");
  const reservations = () => list("/v1/reservations", { active: true }, "RESERVED");

  function show(found, state) {
    shown = (found?.items ?? []).sort((one, other) => one.start_ms - other.start_ms);
    table.show(shown, state);
    cancelling.hidden = shown.length === 0;
  }

  const load = async () => joinPages([await entries(), await reservations()]);
  const { read, end } = listReader({ load, show, note });

  /**
   * Cancel the bookings as the user saw them, and ask again, with a `change` note, if any is left. Entries come first, so
   * that none of them gets a point that the driver's own cancellation frees.
   */
  async function cancelAll(bookings, change = null) {
    const seen = bookings.toSorted((one, other) => Number(isWaiting(other)) - Number(isWaiting(one)));
    const lines = change && seen.map((booking) => h("li", {}, h("strong", {}, timeOf(booking)), placeOf(booking)));
    const content = change && stack(change, h("ul", { class: "day-list", tabindex: 0 }, lines));
    const question = t("drivers.cancel_all_ask", { name });
    if (!(await confirm(question, t("drivers.cancel_all"), t("mine.cancel_no"), content))) return;
    const failures = [];
    for (const booking of seen)
      await callIfUnchanged(booking, "DELETE", `${pathOf(booking)}?by=operator`).catch((error) => failures.push(error));
    const left = await load().catch((error) => {
      failures.push(error);
      return null;
    });
    read();
    const failure = failures.find((error) => !isOutdated(error));
    if (failure !== undefined) toastError(failure);
    else if (left.items.length > 0) await cancelAll(left.items, changeNote(t("changed.some")));
    else if (left.missing.length > 0)
      await inform(t("drivers.cancel_all_missing", { name, why: silenceText(left.missing) }));
  }

  setChildren(root, section(t("drivers.bookings"), {}, note.element, table.element, cancelling));
  return endAll([end, poll(read, POLL_MS)]);
}
