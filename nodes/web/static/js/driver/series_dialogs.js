// Dialogs about several days: repeat a window every week, cancel a range of days, cancel a series.

import { Problem } from "../core/api.js";
import { askForFields, confirm, inform } from "../core/dialog.js";
import { actionButton, h, setChildren, setProp, setText, stack } from "../core/dom.js";
import { formField, needed } from "../core/form_field.js";
import { capital, day, joinWords, time, weekday } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { isOutdated } from "../core/if_unchanged.js";
import { submit } from "../core/outbox.js";
import { changeNote, changeText, readPresent } from "../core/present_booking.js";
import { explainFailure } from "../core/problems.js";
import { failureText, showProgress } from "../core/progress.js";
import { cancellationOf } from "../core/request_kinds.js";
import { now } from "../core/server_time.js";
import { localText, midnight } from "../core/zones.js";
import { areBookingsComplete, bookings, isOver, refreshBookings } from "./bookings.js";
import { explainRefusal } from "./own_booking.js";
import { beginning, placeName, positionText, wantedTime, zoneOfBooking } from "./waiting.js";

const WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const WORKDAY_COUNT = 5;
const DAYS_MAX = 100; // the nodes' limit
const FURTHER_DAYS = 27; // four weeks in all, until the user chooses another last day

/** Return a local day as the API and inputs of type `date` have it: 2026-02-14. */
const dateText = (ms, zone) => localText(ms, zone).slice(0, 10);

const dateField = (id, label, check, value) => formField({ id, label, check, value, type: "date" });

const dayLine = (title, text, kind) => h("li", { class: kind }, h("strong", {}, title), text);

const dayList = (lines) => h("ul", { class: "day-list", tabindex: 0 }, lines);

/** Send a request through the outbox, with its progress in `place`. Resolves to the finished entry. */
async function send(place, prepared) {
  const request = submit(prepared);
  await showProgress(place, request);
  return request;
}

/**
 * Ask for weekdays and a last day, reserve the window on each, and show the results. `members`: the request's place and
 * energy. At a site, the node tries `point` first.
 */
export async function repeatDialog(point, members, { startMs, endMs }, zone) {
  const times = { start: time(startMs, zone), end: time(endMs, zone) };
  const dayAfter = (days) => dateText(midnight(startMs, days, zone), zone);
  const days = weekdayField(dayAfter(0));
  const hasLimit = point.terms.max_reservations > 0 || point.terms.max_reserved_s > 0;
  if (hasLimit && !areBookingsComplete()) await refreshBookings(); // as just after the driver's name is entered
  const held = heldAtNode(point);
  const room = roomFor(endMs - startMs, point.terms, held);
  const limitText = room < DAYS_MAX && t("repeat.limit", { n: room });

  /** Return the chosen days up to a last day, without those for which the driver has booked this time already. */
  function newDates(lastDay) {
    const heldDates = held
      .filter((item) => time(beginning(item), zone) === times.start)
      .map((item) => dateText(beginning(item), zone));
    const dates = Array.from({ length: DAYS_MAX }, (_, at) => dayAfter(at));
    return dates.filter((date) => date <= lastDay && days.chosen.has(weekdayOf(date)) && !heldDates.includes(date));
  }

  function checkLastDay(value) {
    if (value < dayAfter(0) || value >= dayAfter(DAYS_MAX)) return { flaw: t("repeat.range", { most: DAYS_MAX }) };
    return newDates(value).length > room ? { flaw: limitText } : { value };
  }

  const usualDates = newDates(dayAfter(FURTHER_DAYS));
  const lastDay = usualDates.length > room ? (usualDates[room - 1] ?? dayAfter(0)) : dayAfter(FURTHER_DAYS);
  const fields = {
    days,
    last_day: dateField("last-day", t("series.last"), checkLastDay, lastDay),
    wait: formField({
      id: "if-full",
      label: t("repeat.if_full"),
      check: (choice) => ({ value: choice === "wait" }),
      options: [
        ["wait", t("waiting.join")],
        ["skip", t("repeat.skip")],
      ],
    }),
  };
  const hint = joinWords([t("repeat.hint", { ...times, day: day(startMs, zone) }), limitText]);
  const items = await askForFields(t("repeat.title"), hint, fields, t("booking.reserve"), async (values, error) => {
    const body = { ...members, ...times, ...values, driver_id: driver(), first_day: dayAfter(0) };
    const path = `/v1/reservations/weekly${members.site_id ? `?prefer=${point.id}` : ""}`;
    const request = await send(error, { kind: "weekly", method: "POST", path, body });
    if (request.state === "done") return request.answer.items;
    const lacksZone = request.state === "refused" && request.problem.message.includes("time_zone");
    setChildren(error, lacksZone ? t("repeat.no_zone") : failureText(request));
    return null;
  });
  if (items === null) return;
  await refreshBookings(); // so that a refusal recognises the driver's own booking
  const count = (status) => items.filter((item) => item.status === status).length;
  const booked = count(201);
  const waiting = count(202);
  const totals = t("repeat.totals", { booked, waiting, refused: items.length - booked - waiting });
  await inform(totals, dayList(items.map((item) => resultLine(item, point.id))));
}

/** Return the driver's reservations and places in line that count towards the limits of a point's node. */
const heldAtNode = (point) =>
  [...bookings("reservations"), ...bookings("waiting")].filter(
    (item) => !isOver(item) && item.id.startsWith(`${point.node}.`),
  );

/** Return how many more reservations of a length the terms allow beside the `held` bookings. */
function roomFor(lengthMs, { max_reservations: most, max_reserved_s: mostS }, held) {
  const leftMs = (item) => (item.end_ms ? item.end_ms - Math.max(item.start_ms, now()) : item.duration_s * 1000);
  const heldMs = held.reduce((sum, item) => sum + Math.max(0, leftMs(item)), 0);
  const byCount = most ? most - held.length : Infinity;
  const byTime = mostS ? Math.floor((mostS * 1000 - heldMs) / lengthMs) : Infinity;
  return Math.max(0, Math.min(byCount, byTime));
}

const weekdayOf = (date) => WEEKDAYS.at(new Date(date).getUTCDay() - 1);

/** Return a form field whose value is the `chosen` weekdays: at first Monday to Friday, or only a `firstDay` at the weekend. */
function weekdayField(firstDay) {
  const first = weekdayOf(firstDay);
  const workdays = WEEKDAYS.slice(0, WORKDAY_COUNT);
  const chosen = new Set(workdays.includes(first) ? workdays : [first]);
  const field = formField({
    id: "weekdays",
    label: t("repeat.days"),
    type: "hidden",
    check: () => (chosen.size === 0 ? { flaw: t("field.needed") } : { value: [...chosen] }),
  });
  const chips = WEEKDAYS.map((name, index) => {
    function toggle() {
      if (!chosen.delete(name)) chosen.add(name);
      setProp(chip, "aria-pressed", String(chosen.has(name)));
    }
    const label = weekday(Date.UTC(2024, 0, 1 + index), "UTC"); // 2024 began on a Monday
    const chip = actionButton(capital(label), toggle, { class: "chip", "aria-pressed": String(chosen.has(name)) });
    return chip;
  });
  field.element.firstChild.after(h("div", { class: "chips", role: "group", "aria-label": t("repeat.days") }, chips));
  return { ...field, chosen };
}

function resultLine({ day: date, status, body }, pointId) {
  if (status === 201) return dayLine(wantedTime(body), t("repeat.booked", { name: placeName(body) }), "booked");
  if (status === 202) return dayLine(wantedTime(body), positionText(body), "waiting");
  const title = capital(day(new Date(`${date}T12:00`).getTime()));
  return dayLine(title, explainRefusal(new Problem(status, body), pointId), "refused");
}

/** Ask for a range of days, and cancel the reservations and entries that begin in it. Stops of trips stay. */
export async function cancelDaysDialog() {
  const fields = {
    first: dateField("first-day", t("series.first"), needed),
    last: dateField("last-day", t("series.last"), needed),
  };
  async function cancel({ first, last }, error) {
    await refreshBookings();
    const chosen = cancellableBetween(first, last);
    setText(error, chosen.length === 0 ? t("days_off.none") : "");
    if (chosen.length === 0) return null;
    return cancelAll(chosen, error);
  }
  const lines = await askForFields(t("days_off.title"), t("days_off.hint"), fields, t("days_off.next"), cancel);
  if (lines === null) return;
  refreshBookings();
  await inform(t("days_off.title"), dayList(lines));
}

/** Ask whether to cancel all days of a series, cancel them, and show the results. `progressArea` shows the requests. */
export async function cancelSeries(days, progressArea) {
  const lines = await cancelAll(days, progressArea);
  if (lines === null) return;
  refreshBookings();
  await inform(t("series.cancel"), dayList(lines));
}

/**
 * Cancel reservations and entries after a question, which is asked again, with a `note`, for those that have changed.
 * Resolves to a line for each result, or to null if the user declines.
 */
async function cancelAll(chosen, progressArea, note = null) {
  const list = dayList(chosen.map((item) => dayLine(wantedTime(item), placeName(item))));
  if (!(await confirm(t("days_off.ask"), t("days_off.yes"), t("days_off.no"), stack(note, list)))) return null;
  const lines = [];
  const changed = [];
  const pressedMs = Date.now();
  for (const item of chosen) {
    const request = await send(progressArea, { ...cancellationOf(item), pressedMs });
    const present = isOutdated(request.problem) ? await readPresent(item).catch(() => null) : null;
    if (request.state === "done") lines.push(dayLine(wantedTime(item), t("reservation.CANCELED")));
    else if (present?.status === item.status) changed.push(present);
    else
      lines.push(dayLine(wantedTime(item), present ? changeText(item, present) : explainFailure(request), "refused"));
    if (!["done", "refused"].includes(request.state)) break;
  }
  if (changed.length === 0) return lines;
  const kept = changed.map((item) => dayLine(wantedTime(item), t("move.kept"), "refused"));
  return [...lines, ...((await cancelAll(changed, progressArea, changeNote(t("changed.some")))) ?? kept)];
}

function cancellableBetween(first, last) {
  function isChosen(item) {
    const date = dateText(beginning(item), zoneOfBooking(item));
    return ["WAITING", "RESERVED"].includes(item.status) && !item.trip_id && first <= date && date <= last;
  }
  return [...bookings("waiting"), ...bookings("reservations")]
    .filter(isChosen)
    .sort((a, b) => beginning(a) - beginning(b));
}
