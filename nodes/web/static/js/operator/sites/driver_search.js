// The mode of Reservations that lists reservations by the driver's name: of all days, sites and nodes, also the ended ones.

import { h } from "preact";
import { firstPages, get, missingNodes } from "../../core/api.js";
import { capital, joinFacts, windowText } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { companyOf, nameOfPoint, points, zoneAt } from "../../core/point_store.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, smallText, stack } from "../../core/ui/elements.js";
import { useLongRead } from "../../core/ui/hooks.js";
import { olderButton, statusNote, twoLines } from "../../core/ui/page_parts.js";
import { manageReservation } from "./booking_dialogs.js";
import { dayOf, POLL_MS, pointGroups } from "./point_groups.js";

const PAGE = 50;
const DRIVERS_MAX = 10; // each costs a request to all nodes

const nodeOf = (reservation) => reservation.point_id.split(".")[0];

/** The reservations of the drivers whose names contain `name`; with `match` as `whole`, of that driver alone. */
export function DriverSearch({ name, match }) {
  const list = useLongRead(["reservations of", name, match], (count) => search(name, match, count), POLL_MS);
  const table = h(DataTable, {
    label: t("page.reservations"),
    items: list.data?.items ?? [],
    state: list.state,
    columns: [
      tableColumn("booking.driver", (item) => item.driver_id),
      tableColumn("site_day.time", (item) => capital(windowText(item.start_ms, item.end_ms, zoneAt(item.point_id)))),
      tableColumn("operator.point", placeOf),
      tableColumn("filter.status", stateOf),
      { label: "", wide: true, cell: changeButton },
    ],
    empty: t("site_day.none_of_driver"),
  });
  const hint = list.data?.hasMoreDrivers && smallText(t("site_day.more_drivers", { most: DRIVERS_MAX }));
  return stack(statusNote(list), hint, table, olderButton(list));
}

/** Resolve to the first pages of each fitting driver's reservations, the latest first. */
async function search(name, match, pageCount) {
  const drivers = match === "whole" ? { items: [] } : await get("/v1/drivers", { q: name, limit: DRIVERS_MAX });
  const names = new Set([name, ...drivers.items.map(({ id }) => id)]); // the typed name may not be among the first
  const listOf = (id) => firstPages("/v1/reservations", { driver_id: id, limit: PAGE }, pageCount);
  const lists = await Promise.all([...names].map(listOf));
  return {
    items: lists.flatMap(({ items }) => items).sort((one, other) => other.start_ms - one.start_ms),
    missing: [...missingNodes(drivers), ...lists.flatMap(({ missing }) => missing)],
    hasMore: lists.some(({ hasMore }) => hasMore),
    hasMoreDrivers: Boolean(drivers.next_cursor),
  };
}

function changeButton(reservation) {
  function change() {
    const group = pointGroups().find((each) => each.points.some(({ id }) => id === reservation.point_id));
    manageReservation(reservation, dayOf(group, reservation.start_ms));
  }
  const isInForce = ["RESERVED", "ACTIVE"].includes(reservation.status);
  return isInForce && mayManage(nodeOf(reservation)) && actionButton(t("site_day.change"), change);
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
