// Form that reserves a point, or any point of its site: calendar, start, length, driver.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { get } from "../core/api.js";
import { useEstimateText } from "../core/estimate.js";
import { capital, duration, moment, windowText, zoneName } from "../core/format.js";
import { t } from "../core/i18n.js";
import { points } from "../core/point_store.js";
import { connectorName } from "../core/point_text.js";
import { now } from "../core/server_time.js";
import { isOutOfService } from "../core/status.js";
import {
  actionButton,
  insteadOfDefault,
  labelled,
  optionsOf,
  outcomeArea,
  smallText,
  stack,
  statusText,
} from "../core/ui/elements.js";
import { useOnChange, useRead } from "../core/ui/hooks.js";
import { icon } from "../core/ui/icons.js";
import { isAtHome } from "../core/waiting.js";
import { isElsewhere, midnight, zoneOf } from "../core/zones.js";
import { BookingOutcome, useReserving } from "./booking_request.js";
import { bookings } from "./bookings.js";
import { overlapsAny } from "./calendar.js";
import { acceptsAnyPoint } from "./dearer_points.js";
import { useDriverName } from "./driver_name.js";
import { allowedLength } from "./length_select.js";
import { moveButton } from "./move_dialog.js";
import { useNeeds } from "./needs_fields.js";
import { askToRepeat } from "./series_dialogs.js";
import { pointsLike, useFullWindows, versionOf } from "./site_calendar.js";
import { addStop } from "./trips/trip_draft.js";
import { useWindowFields, windowOf } from "./window_fields.js";

const LENGTH_MS = 3_600_000; // until the user chooses another
const OWN_LISTED_MAX = 3; // a weekly series would push the buttons far down
const drafts = new Map(); // by point id, for as long as the page is open

/** Return the one state of a point's form, from which all controls, the summary and the request derive. */
function draftOf(point) {
  const dayMs = midnight(now(), 0, zoneOf(point));
  const isValid = drafts.get(point.id)?.dayMs >= dayMs;
  const lengthMs = allowedLength(LENGTH_MS, point.terms);
  if (!isValid) drafts.set(point.id, { dayMs, startMs: null, isNow: false, lengthMs, isAny: true });
  return drafts.get(point.id);
}

/**
 * Return where a draft asks for a reservation. `members` name that place in a request: any point has this point's
 * connector, so that the car fits. `held` are the driver's reservations there, soonest first.
 */
function placeOf(point, draft) {
  const hasChoice = Boolean(point.site_id) && isAtHome(point);
  const isAny = hasChoice && draft.isAny;
  const includes = (id) => (isAny ? points.get(id)?.site_id === point.site_id : id === point.id);
  const isHeld = (item) => ["RESERVED", "ACTIVE", "PENDING"].includes(item.status) && includes(item.point_id);
  return {
    hasChoice,
    isAny,
    members: isAny ? { site_id: point.site_id, connector: point.connector } : { point_id: point.id },
    held: bookings("reservations").filter(isHeld).reverse(),
    isOut: [point, ...(isAny ? pointsLike(point) : [])].every(({ status }) => isOutOfService(status)),
  };
}

export function BookingForm({ point }) {
  const zone = zoneOf(point);
  const form = useRef(null);
  const [draft] = useState(() => draftOf(point));
  const place = placeOf(point, draft);
  const name = useDriverName("driver");
  const needs = useNeeds("booking", zone);
  const reserving = useReserving({ point, place, draft, name, needs });
  const { occupancy, remark } = useOccupancy(point, place, draft.dayMs);
  const fields = useWindowFields(draft, { zone, terms: point.terms, occupancy, onChange: reserving.noteEdit });
  const { startMs, lengthMs } = draft;
  const { entry, isSending } = reserving;

  async function repeatWeekly() {
    const stated = form.current.reportValidity() && needs.read();
    if (!stated || !name.apply()) return;
    if (place.isAny && !(await acceptsAnyPoint(point, startMs, lengthMs, stated.wanted_wh))) return;
    await askToRepeat(point, { ...place.members, wanted_wh: stated.wanted_wh }, startMs, startMs + lengthMs);
  }

  function addToTrip() {
    if (!fields.reportValidity()) return;
    addStop({ point_id: point.id, startMs, endMs: startMs + lengthMs, isNow: draft.isNow });
    location.hash = "#/trip";
  }

  function takeWindow(window) {
    fields.pick(...window);
    reserving.reserve();
  }

  const waitInLine = () => form.current.reportValidity() && reserving.reserve({ wait: true });
  const waitButton = isAtHome(point) && actionButton(t("waiting.join"), waitInLine);
  const wideButton = (label, onClick, disabled) => actionButton(label, onClick, { class: "wide", disabled });
  const isBlocked = startMs === null || isSending;
  const offersNextFree = place.isAny && startMs === null && draft.dayMs <= now();
  const controls = [
    fields.inputs,
    name.field,
    needs.fields(),
    outcomeArea(entry && h(BookingOutcome, { point, reserving, isChosen: startMs !== null, waitButton, takeWindow })),
    h("button", { class: "primary wide", type: "submit", disabled: isBlocked }, t("booking.reserve")),
    offersNextFree &&
      wideButton(t("booking.next_free", { span: duration(lengthMs) }), reserving.reserveNextFree, isSending),
    isAtHome(point) && wideButton([icon("clock"), t("repeat.title")], repeatWeekly, isBlocked),
    // A trip names its points, so another point of the site doesn't help.
    wideButton([icon("trip"), t("booking.to_trip")], addToTrip, startMs === null || isOutOfService(point.status)),
  ];
  return h(
    "form",
    { ref: form, class: "stack", "aria-label": t("booking.title"), onSubmit: insteadOfDefault(reserving.reserve) },
    place.hasChoice && h(PlaceChoice, { point, isAny: place.isAny, onPick: (isAny) => fields.change({ isAny }) }),
    zoneNote(draft.dayMs, zone),
    fields.calendar,
    h(OwnWindows, { held: place.held, zone }),
    statusText(remark),
    h(Offer, { point, draft, occupancy, wantedWh: needs.wantedWh, waitButton: entry === null && waitButton }),
    h("fieldset", { class: "stack", disabled: place.isOut }, controls),
  );
}

/** Return the `occupancy` of a place for the `Calendar`, and a `remark` if the point's server doesn't respond. */
function useOccupancy(point, place, dayMs) {
  const zone = zoneOf(point);
  const span = { from_ms: dayMs, until_ms: midnight(dayMs, 2, zone) };
  const { data, error, refresh } = useRead(["calendar", point.id, span], () => readCalendar(point.id, span));
  useOnChange(versionOf(point), refresh);
  const full = useFullWindows(point, dayMs, place.isAny);
  const own = place.held.map((item) => [item.start_ms, item.end_ms]);
  const ofSite = { busy: own, full: full ?? [], knownUntilMs: full === null ? 0 : Infinity };
  const ofPoint = {
    busy: data?.busy ?? [],
    full: [],
    knownUntilMs: data === null ? 0 : (data.known_until_ms ?? Infinity),
  };
  const age = data?.isCopy && t("calendar.as_of", { when: moment(data.as_of_ms ?? now(), zone) });
  return {
    occupancy: { ...(place.isAny ? ofSite : ofPoint), own, isOut: place.isOut, mayWait: isAtHome(point) },
    remark: error ? t("calendar.away") : age,
  };
}

/** Resolve to a point's calendar from its owner, or else to the copy that the page's node has. */
function readCalendar(pointId, span) {
  const path = `/v1/points/${pointId}/calendar`;
  return get(path, { ...span, fresh: true }).catch(async () => ({ ...(await get(path, span)), isCopy: true }));
}

/** The choice between any point of a site and this point. */
function PlaceChoice({ point, isAny, onPick }) {
  const options = optionsOf([
    ["site", t("place.any", { site: point.site_name })],
    ["point", t("place.only", { name: point.name })],
  ]);
  const onInput = ({ target }) => onPick(target.value === "site");
  const select = h("select", { id: "place", value: isAny ? "site" : "point", onInput }, options);
  const hint = isAny && smallText(t("place.hint", { connector: connectorName(point) }));
  return stack(labelled(t("place.label"), select), hint);
}

function zoneNote(dayMs, zone) {
  if (!isElsewhere(dayMs, zone)) return null;
  const names = { name: zoneName(dayMs, zone, "longGeneric"), offset: zoneName(dayMs, zone, "shortOffset") };
  return h("p", { class: "small" }, t("booking.zone", names));
}

/** The driver's next reservations at the place, each with the button that moves it. */
function OwnWindows({ held, zone }) {
  function row(item) {
    const text = `${capital(t("calendar.own"))}: ${windowText(item.start_ms, item.end_ms, zone)}`;
    return h("p", { key: item.id, class: "own-window" }, h("span", {}, text), moveButton("mine.move", item));
  }
  const listed = held.filter(({ status }) => status !== "PENDING").slice(0, OWN_LISTED_MAX);
  return listed.length > 0 && stack(listed.map(row));
}

/** The chosen window with its probable cost. If others have taken some of the window, the line is offered. */
function Offer({ point, draft, occupancy, wantedWh, waitButton }) {
  const { busy, full, own, isOut } = occupancy;
  const { start_ms: startMs, end_ms: endMs } = windowOf(draft);
  const isChosen = !isOut && startMs !== null;
  const cost = useEstimateText(isChosen && [{ point, startMs, lengthMs: draft.lengthMs, wantedWh }]);
  const chosen = isChosen && [
    h("strong", {}, capital(windowText(startMs, endMs, zoneOf(point)))),
    h("span", { class: "cost", role: "status" }, cost),
  ];
  const isTaken = isChosen && overlapsAny([...busy, ...full], startMs, endMs) && !overlapsAny(own, startMs, endMs);
  return h(
    "div",
    { class: "offer" },
    h("p", { class: "summary" }, chosen || t(isOut ? "problem.point-unavailable" : "booking.pick")),
    isTaken && waitButton && h("div", { class: "wait-offer" }, h("p", {}, t("booking.taken")), waitButton),
  );
}
