// The section of a driver's page with the reservations and waiting entries that are ahead.

import { call, get, joinPages } from "../../core/api.js";
import { confirm, inform } from "../../core/dialog.js";
import { actionButton, setChildren } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { capital, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { listReader } from "../../core/list_reader.js";
import { dataTable, poll, section, statusNote, tableColumn } from "../../core/page_parts.js";
import { nameOfPoint, points } from "../../core/point_store.js";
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
  const note = statusNote();
  const cancelling = actionButton(t("drivers.cancel_all"), cancelAll, { hidden: true });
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
    const bookings = (found?.items ?? []).sort((one, other) => one.start_ms - other.start_ms);
    table.show(bookings, state);
    cancelling.hidden = bookings.length === 0;
  }

  const load = async () => joinPages([await entries(), await reservations()]);
  const { read, end } = listReader({ load, show, note });

  /** Cancel the entries first, so that none of them gets a point that the driver's own cancellation frees. */
  async function cancelAll() {
    if (!(await confirm(t("drivers.cancel_all_ask", { name }), t("drivers.cancel_all"), t("mine.cancel_no")))) return;
    try {
      const waiting = await entries();
      for (const { id } of waiting.items) await call("DELETE", `/v1/waiting/${id}?by=operator`);
      const reserved = await reservations();
      for (const { id } of reserved.items) await call("DELETE", `/v1/reservations/${id}?by=operator`);
      const { missing } = joinPages([waiting, reserved]);
      if (missing.length > 0) await inform(t("drivers.cancel_all_missing", { name, why: silenceText(missing) }));
    } catch (error) {
      toastError(error);
    }
    await read();
  }

  setChildren(root, section(t("drivers.bookings"), {}, note.element, table.element, cancelling));
  return endAll([end, poll(read, POLL_MS)]);
}
