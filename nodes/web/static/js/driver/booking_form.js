// Form that reserves a point, or any point of its site: calendar, start, length, driver. A refusal offers the next free
// window, and the waiting list.

import { get } from "../core/api.js";
import { onConnection } from "../core/connection.js";
import {
  actionButton,
  h,
  insteadOfDefault,
  keyed,
  labelled,
  linkTo,
  outcomeArea,
  primaryButton,
  setChildren,
  setProp,
  setText,
  showText,
  statusText,
} from "../core/dom.js";
import { estimate, estimateText, showWhenKnown } from "../core/estimate.js";
import { capital, duration, moment, windowText, zoneName } from "../core/format.js";
import { t } from "../core/i18n.js";
import { icon, warningNote } from "../core/icons.js";
import { driver, driverInput, identity, onIdentity, setDriver } from "../core/identity.js";
import { markReported, submit, unreported } from "../core/outbox.js";
import { onPoints, points } from "../core/point_store.js";
import { alternative, explain } from "../core/problems.js";
import { showProgress } from "../core/progress.js";
import { now } from "../core/server_time.js";
import { isOutOfService } from "../core/status.js";
import { isElsewhere, localText, midnight, zoneOf } from "../core/zones.js";
import { bookings, onBookings, storeBooking } from "./bookings.js";
import { dayCalendar } from "./calendar.js";
import { allowedLength, lengthSelect } from "./length_select.js";
import { needsFields } from "./needs_fields.js";
import { moveButton } from "./request_buttons.js";
import { repeatDialog } from "./series_dialogs.js";
import { fullWindowsReader, pointsLike } from "./site_calendar.js";
import { timeInput } from "./time_input.js";
import { isAtHome, placeChoice, placeName, positionText, WAITABLE } from "./waiting.js";

const MINUTE_MS = 60_000;
const LENGTH_MS = 60 * MINUTE_MS; // until the user chooses another
const OWN_LISTED_MAX = 3; // a weekly series would push the buttons far down
const drafts = new Map(); // chosen windows by point id, for as long as the page is open

/** Return `{element, end}`. `onTrip(startMs, endMs)` is called to add the window to a trip instead. */
export function bookingForm(point, { onTrip }) {
  const draft = drafts.get(point.id) ?? { startMs: null, endMs: null };
  drafts.set(point.id, draft);
  let isOver = false; // the view has ended
  let calendarData = null; // as last read, for the time until `untilMs`
  let untilMs = 0;
  let fullWindows = null; // of the site, on the shown day; null until they are read
  let siteReads = 0;
  const readFullWindows = fullWindowsReader();
  const zone = zoneOf(point);
  const calendar = dayCalendar({
    onPick: pick,
    onDay: () => {
      fullWindows = null;
      showZone();
      drawCalendar();
      readCalendar();
    },
    zone,
  });
  const place = placeChoice(point, showPlace);
  const zoneNote = h("p", { class: "small" });
  const mine = h("div", { class: "stack", hidden: true });
  const asOf = statusText();
  const start = timeInput({
    type: "time",
    id: "start",
    day: () => localText(calendar.dayMs(), zone).slice(0, 10),
    onPick: typed,
  });
  const length = lengthSelect({
    id: "length",
    onchange: () => (draft.startMs === null ? showOffer() : pick(draft.startMs, draft.startMs + length.ms())),
  });
  const name = driverInput("driver");
  const needs = needsFields("booking");
  needs.show({}, zone);
  const summary = h("p", { class: "summary offer" });
  const cost = h("span", { class: "cost", role: "status" });
  needs.element.addEventListener("change", showOffer);
  const outcome = outcomeArea();
  const reserve = h("button", { class: "primary wide", type: "submit" }, t("booking.reserve"));
  const toTrip = actionButton(
    [icon("trip"), t("booking.to_trip")],
    () => start.input.reportValidity() && onTrip(draft.startMs, draft.endMs),
    { class: "wide" },
  );
  const repeat = actionButton([icon("clock"), t("repeat.title")], askToRepeat, { class: "wide" });
  const nextFree = actionButton("", askForNextFree, { class: "wide" });
  const choice = h(
    "fieldset",
    { class: "stack" },
    h(
      "div",
      { class: "fields" },
      labelled(t("booking.start"), start.input),
      labelled(t("booking.length"), length.select),
    ),
    start.note,
    !identity.authentication && labelled(t("booking.driver"), name),
    needs.element,
    outcome,
    reserve,
    nextFree,
    repeat,
    toTrip,
  );
  const form = h(
    "form",
    { class: "stack", onsubmit: insteadOfDefault(send) },
    place.element,
    zoneNote,
    calendar.element,
    mine,
    asOf,
    summary,
    choice,
  );

  function pick(startMs, endMs) {
    Object.assign(draft, { startMs, endMs });
    setChildren(outcome);
    show();
  }

  function showPlace() {
    place.show();
    repeat.hidden = !isAtHome(point);
    nextFree.hidden = !place.isAny();
    setChildren(outcome);
    showOffer();
    drawCalendar();
    readSiteCalendar();
  }

  function showZone() {
    const dayMs = calendar.dayMs();
    showText(
      zoneNote,
      isElsewhere(dayMs, zone) &&
        t("booking.zone", {
          name: zoneName(dayMs, zone, "longGeneric"),
          offset: zoneName(dayMs, zone, "shortOffset"),
        }),
    );
  }

  function show() {
    const { startMs, endMs } = draft;
    calendar.pick(startMs, endMs);
    length.show(startMs === null ? allowedLength(LENGTH_MS, point.terms) : endMs - startMs, point.terms);
    start.show(startMs, zone);
    reserve.disabled = startMs === null;
    repeat.disabled = startMs === null;
    showOffer();
  }

  /** Show what the chosen window will probably cost, or that the point is out of service. */
  function showOffer() {
    const { startMs, endMs } = draft;
    const candidates = place.isAny() ? [point, ...pointsLike(point)] : [point];
    choice.disabled = candidates.every(({ status }) => isOutOfService(status));
    toTrip.disabled = startMs === null || isOutOfService(point.status); // a trip names its points
    setText(nextFree, t("booking.next_free", { span: duration(length.ms()) }));
    calendar.show({ isOut: choice.disabled });
    if (choice.disabled) return setText(summary, t("problem.point-unavailable"));
    if (startMs === null) return setText(summary, t("booking.pick"));
    showWhenKnown(
      cost,
      `${startMs} ${endMs}`,
      "…",
      estimateText(estimate(point, startMs, endMs - startMs, needs.wantedWh())),
    );
    return setChildren(summary, h("strong", {}, capital(windowText(startMs, endMs, zone))), cost);
  }

  /** Use a typed start. If the minute is free only in part, because something ends in it, begin with the next. */
  function typed(startMs) {
    const fromMs = calendar.freeFrom(startMs);
    const beginMs = fromMs <= startMs + MINUTE_MS ? fromMs : startMs;
    pick(beginMs, beginMs + length.ms());
  }

  async function readSiteCalendar() {
    if (!place.isAny()) return;
    const read = ++siteReads;
    const span = { from_ms: calendar.dayMs(), until_ms: midnight(calendar.dayMs(), 1, zone) };
    const windows = await readFullWindows(point, span).catch(() => null);
    if (read !== siteReads) return; // a later read has begun
    fullWindows = windows;
    drawCalendar();
  }

  async function readCalendar() {
    readSiteCalendar();
    const from = Math.max(midnight(now(), 0, zone), midnight(calendar.dayMs(), -1, zone));
    const window = { from_ms: from, until_ms: midnight(calendar.dayMs(), 2, zone) };
    const path = `/v1/points/${point.id}/calendar`;
    try {
      calendarData = await get(path, { ...window, fresh: true });
      setText(asOf, "");
    } catch {
      try {
        calendarData = await get(path, window);
        setText(asOf, t("calendar.as_of", { when: moment(calendarData.as_of_ms ?? now()) }));
      } catch {
        setText(asOf, t("calendar.away"));
        return;
      }
    }
    untilMs = window.until_ms;
    drawCalendar();
  }

  function drawCalendar() {
    if (isOver || calendarData === null) return;
    const held = bookings("reservations")
      .filter((item) => place.includes(item.point_id) && ["RESERVED", "ACTIVE", "PENDING"].includes(item.status))
      .reverse();
    const own = held.map((item) => [item.start_ms, item.end_ms]);
    keyed(
      mine,
      held.filter(({ status }) => status !== "PENDING").slice(0, OWN_LISTED_MAX),
      ({ id }) => id,
      () => {
        const row = h(
          "p",
          { class: "own-window" },
          h("span", {}),
          moveButton("mine.move", () => row.item),
        );
        return row;
      },
      (row, item) => {
        row.item = item;
        setText(row.firstChild, `${capital(t("calendar.own"))}: ${windowText(item.start_ms, item.end_ms, zone)}`);
      },
    );
    mine.hidden = mine.firstChild === null;
    calendar.show({
      busy: calendarData.busy,
      own,
      full: [],
      terms: point.terms,
      knownUntilMs: calendarData.known_until_ms >= untilMs ? null : calendarData.known_until_ms,
    });
    if (place.isAny())
      calendar.show({ busy: own, full: fullWindows ?? [], knownUntilMs: fullWindows === null ? 0 : null });
  }

  async function askToRepeat() {
    if (!form.reportValidity()) return;
    if (!identity.authentication && !setDriver(name.value)) return;
    await repeatDialog(place.members(), draft, zone);
  }

  /** Request the chosen length from now on, or from when a point becomes free. */
  async function askForNextFree() {
    if (identity.authentication || name.reportValidity()) await request({ duration_s: length.ms() / 1000, wait: true });
  }

  /** Request the chosen window. `more`: further members of the request. */
  async function send(more = {}) {
    if (draft.startMs !== null) await request({ start_ms: draft.startMs, end_ms: draft.endMs, ...more });
  }

  /** Request a reservation at the chosen place. `wish` has the members that say when. */
  async function request(wish) {
    const stated = needs.read();
    if (stated === null) return;
    if (!identity.authentication && !setDriver(name.value)) return;
    const entry = submit({
      kind: "reserve",
      method: "POST",
      path: "/v1/reservations",
      body: { ...place.members(), driver_id: driver(), ...stated, ...wish },
    });
    await watch(entry);
  }

  async function watch(entry) {
    reserve.disabled = true;
    nextFree.disabled = true;
    await showProgress(outcome, entry);
    reserve.disabled = draft.startMs === null;
    nextFree.disabled = false;
    if (!isOver) markReported(entry);
    if (entry.state === "done") {
      storeBooking(entry.answer.status === "WAITING" ? "waiting" : "reservations", entry.answer);
      draft.startMs = draft.endMs = null;
      if (isOver) return;
      needs.show({}, zone);
      show();
      setChildren(
        outcome,
        h(
          "div",
          { class: "note good" },
          icon("check"),
          h("p", {}, confirmation(entry), " ", linkTo("#/mine", t("booking.see"))),
        ),
      );
    } else if (entry.state === "refused" && !isOver) refused(entry);
    else if (entry.state === "abandoned" && !isOver)
      setChildren(outcome, warningNote(h("p", {}, t("outbox.abandoned"))));
    readCalendar();
  }

  function confirmation({ body, answer }) {
    if (answer.status === "WAITING") return `${positionText(answer)} ${t("waiting.hint")}`;
    const when = windowText(answer.start_ms, answer.end_ms, zone);
    return body.site_id ? t("booking.given", { name: placeName(answer), when }) : t("booking.done", { when });
  }

  function refused({ problem, body }) {
    const free = alternative(problem);
    const take =
      free !== null &&
      primaryButton(t("booking.take", { when: windowText(...free, zone) }), () => {
        pick(...free);
        send();
      });
    const isChosen = body.start_ms === draft.startMs;
    const mayWait = isChosen && isAtHome(point) && WAITABLE.includes(problem.kind);
    const wait = mayWait && actionButton(t("waiting.join"), () => send({ wait: true }));
    setChildren(outcome, warningNote(h("div", {}, h("p", {}, explain(problem, zone)), take, wait), { role: "alert" }));
    if (isChosen) outcome.querySelector("button")?.focus();
  }

  const unsubscribes = [
    onPoints((ids) => {
      if (!ids.has(point.id) && ![...ids].some(place.includes)) return;
      point = points.get(point.id) ?? point;
      showOffer();
      if (ids.has(point.id)) readCalendar();
      else readSiteCalendar();
    }),
    onBookings(drawCalendar),
    onIdentity(showPlace),
    onConnection(({ state }) => state === "live" && readCalendar()),
  ];
  show();
  showPlace();
  showZone();
  readCalendar();
  const isForHere = ({ body }) => (body.site_id ? body.site_id === point.site_id : body.point_id === point.id);
  unreported("reserve").filter(isForHere).forEach(watch);
  setProp(form, "aria-label", t("booking.title"));
  return {
    element: form,
    end() {
      isOver = true;
      for (const end of unsubscribes) end();
    },
  };
}
