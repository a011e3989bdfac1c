// Chart of one day at a site: a row for each point, with the point's reservations as bars and as buttons.

import { actionButton, h, showText, smallText, stack } from "../../core/dom.js";
import { joinFacts, joinWords, time, windowOnDay, zoneNote } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { dataTable, tableColumn, tag } from "../../core/page_parts.js";
import { isUnusable } from "../../core/point_facts.js";
import { now } from "../../core/server_time.js";
import { localText, timesOf } from "../../core/zones.js";

const TAG_KINDS = { RESERVED: "good", ACTIVE: "busy", NO_SHOW: "bad" };
const LABELLED_HOURS = ["00", "03", "06", "09", "12", "15", "18", "21"];

/**
 * Return `{element, show(day, points, reservations), clear(state)}`. `day` is `{zone, fromMs, untilMs}`, and `state`
 * that of a `listReader`.
 * `onChoose(reservation)` is called when the user chooses a reservation.
 */
export function dayChart(onChoose) {
  let day = null;
  const hint = smallText();
  const table = dataTable({
    label: t("operator.points"),
    columns: [
      tableColumn("operator.point", ({ point }) => pointLabel(point)),
      tableColumn("ahead.show", ({ reservations }) => timeline(reservations, day, onChoose), { wide: true }),
    ],
    key: ({ point }) => point.id,
    empty: t("site_day.no_points"),
  });
  table.element.classList.add("site-day");

  function show(shownDay, points, reservations) {
    day = shownDay;
    const reservationsAt = (point) => reservations.filter((reservation) => reservation.point_id === point.id);
    table.show(points.map((point) => ({ point, reservations: reservationsAt(point) })));
    // The style sheet draws the present time, so that rows stay as they are and keep the focus.
    const isToday = day.fromMs <= now() && now() < day.untilMs;
    table.element.classList.toggle("is-today", isToday);
    table.element.style.setProperty("--now", `${percentOfDay(now(), day)}%`);
    const present = isToday && t("site_day.now", { time: time(now(), day.zone) });
    const zone = zoneNote(day.zone) && t("site_day.zone", { zone: day.zone });
    showText(hint, joinWords([t("site_day.hint"), zone, present]));
  }

  function clear(state) {
    table.show([], state);
    showText(hint, "");
  }

  return { element: stack(table.element, hint), show, clear };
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
  const labels = h("div", { class: "hours", "aria-hidden": "true" });
  for (const hour of LABELLED_HOURS) {
    const [hourMs] = timesOf(`${date}T${hour}:00`, day.zone);
    if (hourMs === undefined) continue;
    const label = labels.appendChild(h("span", {}, hour));
    label.style.left = `${percentOfDay(hourMs, day)}%`;
  }
  return labels;
}

function timeline(reservations, day, onChoose) {
  const track = h("div", { class: "track" });
  const buttons = h("div", { class: "chips" });
  for (const reservation of reservations) {
    const { id, status, start_ms: startMs } = reservation;
    const endMs = Math.max(startMs, reservation.released_ms ?? reservation.end_ms);
    const kind = TAG_KINDS[status] ?? "";
    const choose = () => onChoose(reservation);
    const bar = track.appendChild(h("i", { class: kind, onclick: choose }));
    bar.style.left = `${percentOfDay(startMs, day)}%`;
    bar.style.right = `${100 - percentOfDay(endMs, day)}%`;
    const times = windowOnDay(startMs, endMs, day.fromMs, day.zone);
    const state = status !== "RESERVED" && t(`reservation.${status}`);
    // The table keeps elements that look the same, with their listeners. The id tells two reservations apart.
    const props = { class: `tag ${kind}`, dataset: { id } };
    buttons.append(actionButton(joinFacts([times, reservation.driver_id, state]), choose, props));
  }
  return [hourLabels(day), track, buttons];
}
