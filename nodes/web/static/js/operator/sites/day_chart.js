// Chart of one day at a site: a row for each point, with the point's reservations as bars and as buttons.

import { h } from "preact";
import { joinFacts, joinWords, time, windowOnDay, zoneNote } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isUnusable } from "../../core/point_facts.js";
import { now } from "../../core/server_time.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, smallText, stack } from "../../core/ui/elements.js";
import { tag } from "../../core/ui/page_parts.js";
import { localText, timesOf } from "../../core/zones.js";

const TAG_KINDS = { RESERVED: "good", ACTIVE: "busy", NO_SHOW: "bad" };
const LABELLED_HOURS = ["00", "03", "06", "09", "12", "15", "18", "21"];

/**
 * The chart of a `day` of `dayOf`. `reservations` is undefined until they are read, and `state` is that of `useRead`.
 * `onChoose(reservation)` is called when the user chooses one.
 */
export function DayChart({ day, reservations, state, onChoose }) {
  const isToday = day.fromMs <= now() && now() < day.untilMs;
  const hours = hourLabels(day);
  const reservationsAt = (point) => reservations.filter((reservation) => reservation.point_id === point.id);
  const table = h(DataTable, {
    label: t("operator.points"),
    look: isToday ? "site-day is-today" : "site-day",
    style: { "--now": `${percentOfDay(now(), day)}%` },
    items: reservations ? day.groupPoints : [],
    state,
    columns: [
      tableColumn("operator.point", pointLabel),
      tableColumn("ahead.show", (point) => [hours, timeline(reservationsAt(point), day, onChoose)], { wide: true }),
    ],
    empty: t("site_day.no_points"),
  });
  const present = isToday && t("site_day.now", { time: time(now(), day.zone) });
  const zone = zoneNote(day.zone) && t("site_day.zone", { zone: day.zone });
  return stack(table, reservations && smallText(joinWords([t("site_day.hint"), zone, present])));
}

/** Return why nobody can charge at a point now, in a word or two; false if the point works. */
export function pointTrouble(point) {
  if (!isUnusable(point)) return false;
  const isOffline = point.status === "UNAVAILABLE" && point.station_state === "OFFLINE";
  return t(isOffline ? "site_day.offline" : `status.${point.status}`);
}

function pointLabel(point) {
  const trouble = pointTrouble(point);
  return h("span", { class: "two-lines" }, h("span", {}, point.name), trouble && tag(trouble, "bad"));
}

const percentOfDay = (ms, { fromMs, untilMs }) =>
  Math.min(100, Math.max(0, (100 * (ms - fromMs)) / (untilMs - fromMs)));

/** Return the hour labels. Each is placed by its own time, because a day has 23 or 25 hours when clocks change. */
function hourLabels(day) {
  const date = localText(day.fromMs, day.zone).slice(0, 10);
  function label(hour) {
    const [hourMs] = timesOf(`${date}T${hour}:00`, day.zone);
    return hourMs !== undefined && h("span", { style: { left: `${percentOfDay(hourMs, day)}%` } }, hour);
  }
  return h("div", { class: "hours", "aria-hidden": "true" }, LABELLED_HOURS.map(label));
}

function timeline(reservations, day, onChoose) {
  const endOf = (reservation) => Math.max(reservation.start_ms, reservation.released_ms ?? reservation.end_ms);
  function bar(reservation) {
    const left = `${percentOfDay(reservation.start_ms, day)}%`;
    const right = `${100 - percentOfDay(endOf(reservation), day)}%`;
    return h("i", {
      class: TAG_KINDS[reservation.status],
      style: { left, right },
      onClick: () => onChoose(reservation),
    });
  }
  function button(reservation) {
    const { id, status } = reservation;
    const times = windowOnDay(reservation.start_ms, endOf(reservation), day.fromMs, day.zone);
    const text = joinFacts([times, reservation.driver_id, status !== "RESERVED" && t(`reservation.${status}`)]);
    return actionButton(text, () => onChoose(reservation), { key: id, class: `tag ${TAG_KINDS[status] ?? ""}` });
  }
  return [h("div", { class: "track" }, reservations.map(bar)), h("div", { class: "chips" }, reservations.map(button))];
}
