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
import { driver, identity, onIdentity, setDriver } from "../core/identity.js";
import { driverInput } from "../core/legacy_input.js";
import { submit } from "../core/outbox.js";
import { isUnusable } from "../core/point_facts.js";
import { onPoints, points } from "../core/point_store.js";
import { alternative } from "../core/problems.js";
import { failureText, showProgress } from "../core/progress.js";
import { now } from "../core/server_time.js";
import { isOutOfService } from "../core/status.js";
import { isElsewhere, midnight, zoneOf } from "../core/zones.js";
import { bookings, onBookings, storeBooking } from "./bookings.js";
import { acceptsAnyPoint, otherPrices } from "./dearer_points.js";
import { allowedLength } from "./length_select.js";
import { needsFields } from "./needs_fields.js";
import { explainRefusal, ownObstacle } from "./own_booking.js";
import { moveButton } from "./request_buttons.js";
import { repeatDialog } from "./series_dialogs.js";
import { fullWindowsReader, pointsLike } from "./site_calendar.js";
import { isAtHome, placeChoice, placeName, positionText, WAITABLE } from "./waiting.js";
import { windowFields } from "./window_fields.js";

const LENGTH_MS = 3_600_000; // until the user chooses another
const OWN_LISTED_MAX = 3; // a weekly series would push the buttons far down
const drafts = new Map(); // the forms' states by point id, for as long as the page is open

/** The refusals of the opened point after which another point of its site may serve. */
const POINT_REFUSALS = [...WAITABLE, "point-unavailable", "point-restricted"];

/** Return `{element, end}`. `onTrip(startMs, endMs)` is called to add the window to a trip instead. */
export function bookingForm(point, { onTrip }) {
  const zone = zoneOf(point);
  const todayMs = midnight(now(), 0, zone);
  const isDraftValid = drafts.get(point.id)?.dayMs >= todayMs;
  /** The one state from which all controls, the summary and the request derive. */
  const draft = isDraftValid
    ? drafts.get(point.id)
    : { dayMs: todayMs, startMs: null, lengthMs: allowedLength(LENGTH_MS, point.terms), isAny: true };
  drafts.set(point.id, draft);
  const chosenWindow = () => ({ start_ms: draft.startMs, end_ms: draft.startMs + draft.lengthMs });
  let isSending = false;
  let isOver = false; // the view has ended
  let calendarData = null; // as last read, for the time until `untilMs`
  let untilMs = 0;
  let fullWindows = null; // of the site, on the shown day; null until they are read
  let siteReads = 0;
  const readFullWindows = fullWindowsReader();
  const fields = windowFields(draft, {
    zone,
    terms: point.terms,
    onChange() {
      if (!isSending) setChildren(outcome);
      showOffer();
    },
    onDay() {
      fullWindows = null;
      showZone();
      drawCalendar();
      readCalendar();
    },
  });
  const { calendar } = fields;
  const place = placeChoice(point, draft, showPlace);
  const zoneNote = h("p", { class: "small" });
  const mine = h("div", { class: "stack", hidden: true });
  const asOf = statusText();
  const name = driverInput("driver");
  const needs = needsFields("booking");
  needs.show({}, zone);
  const summary = h("p", { class: "summary" });
  const cost = h("span", { class: "cost", role: "status" });
  needs.element.addEventListener("change", showOffer);
  const outcome = outcomeArea();
  const reserve = h("button", { class: "primary wide", type: "submit" }, t("booking.reserve"));
  const toTrip = actionButton(
    [icon("trip"), t("booking.to_trip")],
    () => fields.reportValidity() && onTrip(draft.startMs, chosenWindow().end_ms),
    { class: "wide" },
  );
  const repeat = actionButton([icon("clock"), t("repeat.title")], askToRepeat, { class: "wide" });
  const nextFree = actionButton("", askForNextFree, { class: "wide" });
  const waitButton = () => actionButton(t("waiting.join"), () => form.reportValidity() && send({ wait: true }));
  const waitOffer = h("div", { class: "wait-offer" }, h("p", {}, t("booking.taken")), waitButton());
  const choice = h(
    "fieldset",
    { class: "stack" },
    fields.inputs,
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
    h("div", { class: "offer" }, summary, waitOffer),
    choice,
  );

  function showPlace() {
    place.show();
    repeat.hidden = !isAtHome(point);
    if (!isSending) setChildren(outcome);
    showOffer();
    drawCalendar();
    readSiteCalendar();
  }

  function showZone() {
    const { dayMs } = draft;
    showText(
      zoneNote,
      isElsewhere(dayMs, zone) &&
        t("booking.zone", {
          name: zoneName(dayMs, zone, "longGeneric"),
          offset: zoneName(dayMs, zone, "shortOffset"),
        }),
    );
  }

  /** Show what the chosen window will probably cost, or that the point is out of service. */
  function showOffer() {
    const { start_ms: startMs, end_ms: endMs } = chosenWindow();
    const candidates = place.isAny() ? [point, ...pointsLike(point)] : [point];
    choice.disabled = candidates.every(({ status }) => isOutOfService(status));
    toTrip.disabled = startMs === null || isOutOfService(point.status); // a trip names its points
    reserve.disabled = startMs === null || isSending;
    repeat.disabled = reserve.disabled;
    nextFree.disabled = isSending;
    nextFree.hidden = !place.isAny() || startMs !== null || draft.dayMs > now();
    setText(nextFree, t("booking.next_free", { span: duration(draft.lengthMs) }));
    showWaitOffer();
    calendar.show({ isOut: choice.disabled, mayWait: isAtHome(point) });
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

  /** Offer the waiting list if the calendar shows that others have taken some of the chosen window. */
  function showWaitOffer() {
    const { start_ms: startMs, end_ms: endMs } = chosenWindow();
    const isTaken = startMs !== null && calendar.isTakenByOthers(startMs, endMs);
    waitOffer.hidden = !isTaken || choice.disabled || !isAtHome(point) || outcome.firstChild !== null;
  }

  async function readSiteCalendar() {
    if (!place.isAny()) return;
    const read = ++siteReads;
    const span = { from_ms: draft.dayMs, until_ms: midnight(draft.dayMs, 1, zone) };
    const windows = await readFullWindows(point, span).catch(() => null);
    if (read !== siteReads) return; // a later read has begun
    fullWindows = windows;
    drawCalendar();
  }

  async function readCalendar() {
    readSiteCalendar();
    const from = Math.max(midnight(now(), 0, zone), midnight(draft.dayMs, -1, zone));
    const window = { from_ms: from, until_ms: midnight(draft.dayMs, 2, zone) };
    const path = `/v1/points/${point.id}/calendar`;
    try {
      calendarData = await get(path, { ...window, fresh: true });
      setText(asOf, "");
    } catch {
      try {
        calendarData = await get(path, window);
        setText(asOf, t("calendar.as_of", { when: moment(calendarData.as_of_ms ?? now(), zone) }));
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
    showWaitOffer();
  }

  async function askToRepeat() {
    if (!form.reportValidity() || needs.read() === null) return;
    if (!identity.authentication && !setDriver(name.value)) return;
    if (place.isAny() && !(await acceptsOthers())) return;
    const members = { ...place.members(), wanted_wh: needs.wantedWh() };
    await repeatDialog(point, members, { startMs: draft.startMs, endMs: chosenWindow().end_ms }, zone);
  }

  const acceptsOthers = (onAgreed) => acceptsAnyPoint(point, draft.startMs, draft.lengthMs, needs.wantedWh(), onAgreed);

  /** Request the chosen length from now on, or from when a point becomes free. */
  async function askForNextFree() {
    if (!identity.authentication && !name.reportValidity()) return;
    const startMs = Math.round(now());
    const fromNow = { start_ms: startMs, end_ms: startMs + draft.lengthMs };
    await request(fromNow, { duration_s: draft.lengthMs / 1000, wait: true });
  }

  /** Request the chosen window. `more`: further members of the request. */
  async function send(more = {}) {
    if (draft.startMs !== null) await request(chosenWindow(), { ...chosenWindow(), ...more });
  }

  /** Request a reservation with the members `wish`. If a dearer point might be chosen, first ask the opened point for `window`. */
  async function request(window, wish) {
    const stated = needs.read();
    if (stated === null || isSending) return;
    if (!identity.authentication && !setDriver(name.value)) return;
    const members = { ...place.members(), ...wish };
    const press = { atMs: Date.now(), choice: JSON.stringify(draft) };
    function post(more) {
      const body = { driver_id: driver(), ...stated, ...more };
      const path = `/v1/reservations${more.site_id ? `?prefer=${point.id}` : ""}`;
      const entry = submit({ kind: "reserve", method: "POST", path, body, pressedMs: press.atMs });
      return watch(entry, () => request(window, wish));
    }
    if (members.site_id && otherPrices(point).length > 0 && !isUnusable(point) && !holdsOtherPoint(window)) {
      const { state, problem } = await post({ point_id: point.id, ...window });
      const mayTryOthers = state === "refused" && POINT_REFUSALS.includes(problem.kind);
      if (!mayTryOthers || isOver || ownObstacle(problem, point.id)) return;
    }
    if (members.site_id && !(await acceptsOthers(() => (press.atMs = Date.now())))) return;
    if (!isOver && press.choice === JSON.stringify(draft)) await post(members); // prices may have taken a while
  }

  /** Whether the driver has another point of the site in a window. Nodes refuse that only if the site is asked. */
  function holdsOtherPoint(window) {
    const isAtOtherPoint = (item) => item.point_id !== point.id && place.includes(item.point_id);
    const overlaps = (item) => item.start_ms < window.end_ms && window.start_ms < item.end_ms;
    return bookings("reservations").some(
      (item) => ["RESERVED", "ACTIVE"].includes(item.status) && isAtOtherPoint(item) && overlaps(item),
    );
  }

  /** Show a request's progress and result. Resolves to its entry. `again()` repeats the press. */
  async function watch(entry, again) {
    isSending = true;
    const progress = showProgress(outcome, entry);
    showOffer();
    await progress;
    isSending = false;
    if (entry.state === "done") {
      storeBooking(entry.answer.status === "WAITING" ? "waiting" : "reservations", entry.answer);
      draft.startMs = null;
    }
    if (isOver) return entry;
    if (entry.state === "done") confirmed(entry);
    else if (entry.state === "refused") refused(entry);
    else setChildren(outcome, warningNote(h("p", {}, failureText(entry, again)), { role: "alert" }));
    fields.show();
    showOffer();
    readCalendar();
    return entry;
  }

  function confirmed(entry) {
    needs.show({}, zone);
    const text = h("p", {}, confirmation(entry), " ", linkTo("#/mine", t("booking.see")));
    setChildren(outcome, h("div", { class: "note good" }, icon("check"), text));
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
        fields.pick(...free);
        send();
      });
    const isChosen = body.start_ms === draft.startMs;
    const mayWait = isChosen && isAtHome(point) && WAITABLE.includes(problem.kind);
    const wait = mayWait && !ownObstacle(problem, point.id) && waitButton();
    setChildren(
      outcome,
      warningNote(h("div", {}, h("p", {}, explainRefusal(problem, point.id)), take, wait), { role: "alert" }),
    );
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
  showPlace();
  showZone();
  readCalendar();
  setProp(form, "aria-label", t("booking.title"));
  return {
    element: form,
    end() {
      isOver = true;
      for (const end of unsubscribes) end();
    },
  };
}
