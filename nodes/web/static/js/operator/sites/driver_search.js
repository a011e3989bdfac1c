// The mode of Reservations that lists reservations by the driver's name: of all days, sites and nodes, also the ended ones.

import { firstPages, get, missingNodes } from "../../core/api.js";
import { actionButton, showText, smallText, stack } from "../../core/dom.js";
import { capital, joinFacts, windowText } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { listReader } from "../../core/list_reader.js";
import { dataTable, olderButton, statusNote, tableColumn, twoLines } from "../../core/page_parts.js";
import { companyOf, nameOfPoint, points, zoneAt } from "../../core/point_store.js";
import { manageReservation } from "./booking_dialogs.js";
import { dayOf, pointGroups } from "./point_groups.js";

const PAGE = 50;
const DRIVERS_MAX = 10; // each costs a request to all nodes
const NOTHING = { items: [], missing: [], next_cursor: null };

const nodeOf = (reservation) => reservation.point_id.split(".")[0];

/** Return `{element, read, end}`. `wanted()` returns `{name, match}`: a part of a name, unless `match` is `whole`. */
export function driverSearch(wanted) {
  let pages = 1;
  const note = statusNote();
  const hint = smallText();
  const older = olderButton(() => {
    pages += 1;
    return read();
  });
  const table = dataTable({
    label: t("page.reservations"),
    columns: [
      tableColumn("booking.driver", (item) => item.driver_id),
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
    const look = String(reservation.witness);
    return actionButton(t("site_day.change"), change, { dataset: { look } });
  }

  function show(list, state) {
    if (state === "loading") pages = 1;
    const latestFirst = (list?.items ?? []).toSorted((one, other) => other.start_ms - one.start_ms);
    table.show(latestFirst, state);
    older.hidden = !list?.hasMore;
    showText(hint, list?.hasMoreDrivers && t("site_day.more_drivers", { most: DRIVERS_MAX }));
  }

  async function load() {
    const { name, match } = wanted();
    if (name === "") return NOTHING;
    const drivers = match === "whole" ? NOTHING : await get("/v1/drivers", { q: name, limit: DRIVERS_MAX });
    const names = new Set([name, ...drivers.items.map(({ id }) => id)]); // the typed name may not be among the first
    const listOf = (id) => firstPages("/v1/reservations", { driver_id: id, limit: PAGE }, pages);
    const lists = await Promise.all([...names].map(listOf));
    return {
      items: lists.flatMap(({ items }) => items),
      missing: [...new Set([...missingNodes(drivers), ...lists.flatMap(({ missing }) => missing)])],
      hasMore: lists.some(({ hasMore }) => hasMore),
      hasMoreDrivers: Boolean(drivers.next_cursor),
    };
  }

  const { read, end } = listReader({ key: wanted, load, show, note });
  return { element: stack(note.element, hint, table.element, older), read, end };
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
