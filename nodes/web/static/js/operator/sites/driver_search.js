// The mode of Reservations that lists all reservations of one driver: of all days, sites and nodes, also the ended ones.

import { firstPages } from "../../core/api.js";
import { actionButton, stack } from "../../core/dom.js";
import { capital, joinFacts, windowText } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { listReader } from "../../core/list_reader.js";
import { dataTable, olderButton, statusNote, tableColumn, twoLines } from "../../core/page_parts.js";
import { companyOf, nameOfPoint, points, zoneAt } from "../../core/point_store.js";
import { manageReservation } from "./booking_dialogs.js";
import { dayOf, pointGroups } from "./point_groups.js";

const PAGE = 50;

const nodeOf = (reservation) => reservation.point_id.split(".")[0];

/** Return `{element, read, end}`. `driver()` returns the whole name. */
export function driverSearch(driver) {
  let pages = 1;
  const note = statusNote();
  const older = olderButton(() => {
    pages += 1;
    return read();
  });
  const table = dataTable({
    label: t("page.reservations"),
    columns: [
      tableColumn("site_day.time", (item) => capital(windowText(item.start_ms, item.end_ms, zoneAt(item.point_id)))),
      tableColumn("operator.point", placeOf),
      tableColumn("filter.status", stateOf),
      { label: "", wide: true, cell: changeButton },
    ],
    key: ({ id }) => id,
    empty: t("site_day.none_of_driver"),
  });

  function changeButton(reservation) {
    const isInForce = ["RESERVED", "ACTIVE"].includes(reservation.status);
    if (!isInForce || !mayManage(nodeOf(reservation))) return null;
    const change = () => {
      const group = pointGroups().find((each) => each.points.some(({ id }) => id === reservation.point_id));
      return manageReservation(reservation, dayOf(group, reservation.start_ms)).then(read);
    };
    // The table keeps a button that looks the same, with its listener, so the button has to differ after a change.
    const look = [reservation.status, reservation.start_ms, reservation.end_ms].join();
    return actionButton(t("site_day.change"), change, { dataset: { look } });
  }

  function show(list, state) {
    if (state === "loading") pages = 1;
    const latestFirst = (list?.items ?? []).toSorted((one, other) => other.start_ms - one.start_ms);
    table.show(latestFirst, state);
    older.hidden = !list?.hasMore;
  }

  async function load() {
    if (driver() === "") return { items: [], missing: [] };
    return firstPages("/v1/reservations", { driver_id: driver(), limit: PAGE }, pages);
  }

  const { read, end } = listReader({ key: driver, load, show, note });
  return { element: stack(note.element, table.element, older), read, end };
}

function placeOf(reservation) {
  const site = points.get(reservation.point_id)?.site_name;
  return twoLines(nameOfPoint(reservation.point_id), joinFacts([site, companyOf(nodeOf(reservation))]));
}

function stateOf({ status, reason }) {
  const isCancelled = ["CANCELED", "REJECTED"].includes(status);
  const why = isCancelled && (tOrNull(`site_day.reason.${reason}`) ?? tOrNull(`mine.reason.${reason}`) ?? reason);
  return twoLines(capital(t(`reservation.${status}`)), why);
}
