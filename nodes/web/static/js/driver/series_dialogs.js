// Dialogs about several days: repeat a window every week, cancel a range of days, cancel a series.

import { h } from "preact";
import { useMemo } from "preact/hooks";
import { endText, isOver } from "../core/booking_end.js";
import { capital, day, joinWords, time, weekday } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { problemOf } from "../core/request_kinds.js";
import { now } from "../core/server_time.js";
import { cancelSeveral, dayLine, dayList, showResults } from "../core/ui/cancel_several.js";
import { FormDialog, inform, openDialog } from "../core/ui/dialog.js";
import { actionButton, errorText, labelled, outcomeArea, smallText } from "../core/ui/elements.js";
import { Field, FormError, flawText, needed, useField, useForm } from "../core/ui/form.js";
import { Progress, progressOrFailure, useRequest } from "../core/ui/progress.js";
import { beginning, placeName, positionText, wantedTime, zoneOfBooking } from "../core/waiting.js";
import { midnight, zoneOf } from "../core/zones.js";
import { areBookingsComplete, bookings, refreshBookings } from "./bookings.js";
import { dateText } from "./calendar.js";
import { explainRefusal } from "./own_booking.js";

const WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const WORKDAYS = WEEKDAYS.slice(0, 5);
const DAYS_MAX = 100; // the nodes' limit
const FURTHER_DAYS = 27; // four weeks in all, until the user chooses another last day

const dateField = (form, name, id, label, check) => h(Field, { form, name, id, label, check, type: "date" });

/**
 * Ask for weekdays and a last day, reserve the window on each, and show the results. `members`: the request's place and
 * energy. At a site, the node tries `point` first.
 */
export async function askToRepeat(point, members, startMs, endMs) {
  const hasLimit = point.terms.max_reservations > 0 || point.terms.max_reserved_s > 0;
  if (hasLimit && !areBookingsComplete()) await refreshBookings(); // as just after the driver's name is entered
  const items = await openDialog(RepeatDialog, { point, members, startMs, endMs });
  if (items === null) return;
  await refreshBookings(); // so that a refusal recognises the driver's own booking
  const count = (kind) => items.filter((item) => resultOf(item) === kind).length;
  const totals = t("repeat.totals", { booked: count("booked"), waiting: count("waiting"), refused: count("refused") });
  await inform(totals, dayList(items.map((item) => resultLine(item, point.id))));
}

function RepeatDialog({ point, members, startMs, endMs }) {
  const zone = zoneOf(point);
  const times = { start: time(startMs, zone), end: time(endMs, zone) };
  const dayAfter = (_, days) => dateText(midnight(startMs, days, zone), zone);
  const dates = useMemo(() => Array.from({ length: DAYS_MAX }, dayAfter), []);
  // The days of an unconfirmed series must not count against a repetition of that series, so the bookings are read once.
  const held = useMemo(() => heldAtNode(point), []);
  const room = roomFor(endMs - startMs, point.terms, held);
  const limitText = room < DAYS_MAX && t("repeat.limit", { n: room });
  const form = useForm("repeat", useMemo(proposal, []));
  const { entry, send } = useRequest();

  /** Return the dates of weekdays up to a last day, without those for which the driver has booked this time already. */
  function newDates(days, lastDay) {
    const atThisTime = held.filter((item) => time(beginning(item), zone) === times.start);
    const heldDates = atThisTime.map((item) => dateText(beginning(item), zone));
    return dates.filter((date) => date <= lastDay && days.includes(weekdayOf(date)) && !heldDates.includes(date));
  }

  /** Return the first inputs: Monday to Friday, or only a first day at the weekend, for as long as the limits allow. */
  function proposal() {
    const first = weekdayOf(dates[0]);
    const days = WORKDAYS.includes(first) ? WORKDAYS : [first];
    const usualDates = newDates(days, dates[FURTHER_DAYS]);
    return { days, last_day: usualDates.length > room ? (usualDates[room - 1] ?? dates[0]) : dates[FURTHER_DAYS] };
  }

  function checkLastDay(value) {
    if (!dates.includes(value)) return { flaw: t("repeat.range", { most: DAYS_MAX }) };
    return newDates(form.values.days, value).length > room ? { flaw: limitText } : { value };
  }

  async function onSend() {
    const values = form.read();
    if (values === null) return null;
    const body = { ...members, ...times, ...values, driver_id: driver(), first_day: dates[0] };
    const path = `/v1/reservations/weekly${members.site_id ? `?prefer=${point.id}` : ""}`;
    const { state, answer } = await send({ kind: "weekly", method: "POST", path, body });
    return state === "done" ? answer.items : null;
  }

  const lacksZone = entry?.state === "refused" && entry.problem.message.includes("time_zone");
  return h(
    FormDialog,
    { title: t("repeat.title"), yes: t("booking.reserve"), onSend },
    smallText(joinWords([t("repeat.hint", { ...times, day: day(startMs, zone) }), limitText])),
    h(WeekdayField, { form }),
    dateField(form, "last_day", "last-day", t("series.last"), checkLastDay),
    h(IfFullField, { form }),
    outcomeArea(lacksZone ? errorText(t("repeat.no_zone")) : progressOrFailure(entry)),
  );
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

function WeekdayField({ form }) {
  const { days } = form.values;
  useField(form, "days", () => (days.length === 0 ? { flaw: t("field.needed") } : { value: days }));
  function toggle(name) {
    const chosen = form.values.days;
    form.set({ days: chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name] });
  }
  function chip(name, index) {
    const label = weekday(Date.UTC(2024, 0, 1 + index), "UTC"); // 2024 began on a Monday
    return actionButton(capital(label), () => toggle(name), { class: "chip", "aria-pressed": days.includes(name) });
  }
  const chips = h("div", { class: "chips", role: "group", "aria-label": t("repeat.days") }, WEEKDAYS.map(chip));
  return h("div", { class: "field" }, labelled(t("repeat.days")), chips, flawText(form, "days", "weekdays"));
}

function IfFullField({ form }) {
  const options = [
    ["wait", t("waiting.join")],
    ["skip", t("repeat.skip")],
  ];
  const check = (choice) => ({ value: choice === "wait" });
  return h(Field, { form, name: "wait", id: "if-full", label: t("repeat.if_full"), options, check });
}

/** Return whether a day of a series is `booked`, `waiting` or `refused`. One that has ended since counts as refused. */
function resultOf({ status, body }) {
  if (body.status === "BOOKED") return "booked";
  if (status >= 300 || isOver(body)) return "refused";
  return status === 201 ? "booked" : "waiting";
}

function resultLine(item, pointId) {
  const { day: date, status, body } = item;
  if (status >= 300) {
    const title = capital(day(new Date(`${date}T12:00`).getTime()));
    return dayLine(title, explainRefusal(problemOf(item), pointId), "refused");
  }
  const standing = () => (status === 201 ? t("repeat.booked", { name: placeName(body) }) : positionText(body));
  return dayLine(wantedTime(body), endText(body) || standing(), resultOf(item));
}

/** Ask for a range of days, cancel the reservations and entries that begin in it, and show the results. */
export const askForDaysOff = async () => showResults(t("days_off.title"), await openDialog(DaysOffDialog));

function DaysOffDialog() {
  const form = useForm("days-off");
  const { entry, isSending, send } = useRequest();
  async function onSend() {
    const values = form.read();
    if (values === null) return null;
    await refreshBookings();
    const chosen = cancellableBetween(values.first, values.last);
    const gap = !areBookingsComplete() && t("days_off.incomplete");
    return chosen.length === 0 ? form.fail(gap || t("days_off.none")) : cancelSeveral(chosen, send, { gap });
  }
  return h(
    FormDialog,
    { title: t("days_off.title"), yes: t("days_off.next"), onSend },
    smallText(t("days_off.hint")),
    dateField(form, "first", "first-day", t("series.first"), needed),
    dateField(form, "last", "last-day", t("series.last"), needed),
    h(FormError, { form }),
    outcomeArea(isSending && h(Progress, { entry })),
  );
}

/** Return the reservations and entries that begin between two dates. Stops of trips are left out. */
function cancellableBetween(first, last) {
  function isChosen(item) {
    const date = dateText(beginning(item), zoneOfBooking(item));
    return ["WAITING", "RESERVED"].includes(item.status) && !item.trip_id && first <= date && date <= last;
  }
  return [...bookings("waiting"), ...bookings("reservations")]
    .filter(isChosen)
    .sort((a, b) => beginning(a) - beginning(b));
}
