// Form that reserves a point: calendar, start, length, driver. A refusal offers the next free window.

import { get, query } from "./api.js";
import { bookings, onBookings, storeBooking } from "./bookings.js";
import { dayCalendar, windowText } from "./calendar.js";
import { onConnection } from "./connection.js";
import { h, keyed, setChildren, setProp, setText } from "./dom.js";
import { estimate, estimateText, showWhenKnown } from "./estimate.js";
import { capital, moment, zoneName } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { driver, identity, onIdentity, setDriver } from "./identity.js";
import { allowedLength, lengthSelect } from "./length_select.js";
import { moveButton } from "./move_button.js";
import { needsFields } from "./needs_fields.js";
import { markReported, submit, unreported } from "./outbox.js";
import { onPoints, points } from "./point_store.js";
import { alternative, explain } from "./problems.js";
import { progress } from "./progress.js";
import { now } from "./server_time.js";
import { isOutOfService } from "./status.js";
import { timeInput } from "./time_input.js";
import { isElsewhere, localText, midnight, zoneOf } from "./zones.js";

const MINUTE_MS = 60_000;
const LENGTH_MS = 60 * MINUTE_MS; // until the user chooses another
const drafts = new Map(); // chosen windows by point id, for as long as the page is open

/** Return `{element, end}`. `onTrip(startMs, endMs)` is called to add the window to a trip instead. */
export function bookingForm(point, { onTrip }) {
  const draft = drafts.get(point.id) ?? { startMs: null, endMs: null };
  drafts.set(point.id, draft);
  let isOver = false; // the view has ended
  let calendarData = null; // as last read, for the time until `untilMs`
  let untilMs = 0;
  const zone = zoneOf(point);
  const calendar = dayCalendar({ onPick: pick, onDay: () => { showZone(); readCalendar(); }, zone });
  const zoneNote = h("p", { class: "small" });
  const mine = h("div", { class: "stack", hidden: true });
  const asOf = h("p", { class: "soft small", role: "status" });
  const start = timeInput({ type: "time", id: "start", day: () => localText(calendar.dayMs(), zone).slice(0, 10), onPick: typed });
  const length = lengthSelect({ id: "length", onchange: () => draft.startMs !== null && pick(draft.startMs, draft.startMs + length.ms()) });
  const name = h("input", { id: "driver", maxlength: 100, required: true, autocomplete: "name", value: driver(), onchange: () => setDriver(name.value) });
  const needs = needsFields("booking");
  needs.show({}, zone);
  const summary = h("p", { class: "summary offer" });
  const cost = h("span", { class: "cost", role: "status" });
  needs.element.addEventListener("change", showOffer);
  const outcome = h("div", { class: "outcome", "aria-live": "polite" });
  const reserve = h("button", { class: "primary wide", type: "submit" }, t("booking.reserve"));
  const toTrip = h("button", { type: "button", class: "wide", onclick: () => start.input.reportValidity() && onTrip(draft.startMs, draft.endMs) }, icon("trip"), t("booking.to_trip"));
  const choice = h(
    "fieldset",
    { class: "stack" },
    h("div", { class: "fields" }, h("label", {}, h("span", {}, t("booking.start")), start.input), h("label", {}, h("span", {}, t("booking.length")), length.select)),
    start.note,
    !identity.authentication && h("label", {}, h("span", {}, t("booking.driver")), name),
    needs.element, outcome, reserve,
    toTrip,
  );
  const form = h("form", { class: "stack", onsubmit: (event) => { event.preventDefault(); send(); } }, zoneNote, calendar.element, mine, asOf, summary, choice);

  function pick(startMs, endMs) {
    Object.assign(draft, { startMs, endMs });
    setChildren(outcome);
    show();
  }

  function showZone() {
    const dayMs = calendar.dayMs();
    zoneNote.hidden = !isElsewhere(dayMs, zone);
    setText(zoneNote, zoneNote.hidden ? "" : t("booking.zone", { name: zoneName(dayMs, zone, "longGeneric"), offset: zoneName(dayMs, zone, "shortOffset") }));
  }

  function show() {
    const { startMs, endMs } = draft;
    calendar.pick(startMs, endMs);
    length.show(startMs === null ? allowedLength(LENGTH_MS, point.terms) : endMs - startMs, point.terms);
    start.show(startMs, zone);
    reserve.disabled = toTrip.disabled = startMs === null;
    showOffer();
  }

  /** Show what the chosen window will probably cost, or that the point is out of service. */
  function showOffer() {
    const { startMs, endMs } = draft;
    choice.disabled = isOutOfService(point.status);
    calendar.show({ isOut: choice.disabled });
    if (choice.disabled) return setText(summary, t("problem.point-unavailable"));
    if (startMs === null) return setText(summary, t("booking.pick"));
    showWhenKnown(cost, `${startMs} ${endMs}`, "…", estimateText(estimate(point, startMs, endMs - startMs, needs.wantedWh())));
    return setChildren(summary, h("strong", {}, capital(windowText(startMs, endMs, zone))), cost);
  }

  /** Use a typed start. If the minute is free only in part, because something ends in it, begin with the next. */
  function typed(startMs) {
    const fromMs = calendar.freeFrom(startMs);
    const beginMs = fromMs <= startMs + MINUTE_MS ? fromMs : startMs;
    pick(beginMs, beginMs + length.ms());
  }

  async function readCalendar() {
    const from = Math.max(midnight(now(), 0, zone), midnight(calendar.dayMs(), -1, zone));
    const window = { from_ms: from, until_ms: midnight(calendar.dayMs(), 2, zone) };
    const path = `/v1/points/${point.id}/calendar`;
    try {
      calendarData = await get(path + query({ ...window, fresh: true }));
      setText(asOf, "");
    } catch {
      try {
        calendarData = await get(path + query(window));
        setText(asOf, t("calendar.as_of", { when: moment(calendarData.as_of_ms ?? now(), now()) }));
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
    const held = bookings("reservations").filter((item) => item.point_id === point.id && ["RESERVED", "ACTIVE", "PENDING"].includes(item.status));
    const own = held.map((item) => [item.start_ms, item.end_ms]);
    keyed(mine, held.filter(({ status }) => status !== "PENDING").reverse(), ({ id }) => id, () => {
      const row = h("p", { class: "own-window" }, h("span", {}), moveButton("mine.move", () => row.item));
      return row;
    }, (row, item) => {
      row.item = item;
      setText(row.firstChild, `${capital(t("calendar.own"))}: ${windowText(item.start_ms, item.end_ms, zone)}`);
    });
    mine.hidden = mine.firstChild === null;
    calendar.show({ busy: calendarData.busy, own, terms: point.terms, knownUntilMs: calendarData.known_until_ms >= untilMs ? null : calendarData.known_until_ms });
  }

  async function send() {
    const stated = needs.read();
    if (draft.startMs === null || stated === null) return;
    if (!identity.authentication) setDriver(name.value);
    const entry = submit({ kind: "reserve", method: "POST", path: "/v1/reservations", body: { point_id: point.id, driver_id: driver(), start_ms: draft.startMs, end_ms: draft.endMs, ...stated } });
    await watch(entry);
  }

  async function watch(entry) {
    setChildren(outcome, progress(entry));
    reserve.disabled = true;
    await entry.finished;
    reserve.disabled = false;
    if (!isOver) markReported(entry);
    if (entry.state === "done") {
      storeBooking("reservations", entry.answer);
      draft.startMs = draft.endMs = null;
      if (isOver) return;
      needs.show({}, zone);
      show();
      setChildren(outcome, h("div", { class: "note good" }, icon("check"), h("p", {}, t("booking.done", { when: windowText(entry.answer.start_ms, entry.answer.end_ms, zone) }), " ", h("a", { href: "#/mine" }, t("booking.see")))));
    } else if (entry.state === "refused" && !isOver) refused(entry);
    else if (entry.state === "abandoned" && !isOver) setChildren(outcome, h("div", { class: "note bad" }, icon("warn"), h("p", {}, t("outbox.abandoned"))));
    readCalendar();
  }

  function refused({ problem, body }) {
    const free = alternative(problem);
    const take = free !== null && h("button", { type: "button", class: "primary", onclick: () => { pick(...free); send(); } }, t("booking.take", { when: windowText(...free, zone) }));
    setChildren(outcome, h("div", { class: "note bad", role: "alert" }, icon("warn"), h("div", {}, h("p", {}, explain(problem, zone)), take)));
    if (free !== null && body.start_ms === draft.startMs) take.focus();
  }

  const unsubscribes = [
    onPoints((ids) => {
      if (!ids.has(point.id)) return;
      point = points.get(point.id) ?? point;
      showOffer();
      readCalendar();
    }),
    onBookings(drawCalendar),
    onIdentity(showOffer),
    onConnection(({ state }) => state === "live" && readCalendar()),
  ];
  show();
  showZone();
  readCalendar();
  for (const entry of unreported("reserve")) if (entry.body.point_id === point.id) watch(entry);
  setProp(form, "aria-label", t("booking.title"));
  return {
    element: form,
    end() {
      isOver = true;
      unsubscribes.forEach((end) => end());
    },
  };
}
