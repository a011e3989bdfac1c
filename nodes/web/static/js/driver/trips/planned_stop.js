// One stop in the trip planner: its point, its window, and what keeps it from being reserved.

import { h } from "preact";
import { useRef } from "preact/hooks";
import { useEstimateText, useOfferLine } from "../../core/estimate.js";
import { joinFacts, power, windowText, zoneName } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { whyNotTheirs, whyOut } from "../../core/point_facts.js";
import { nameOfPoint, points, zoneAt } from "../../core/point_store.js";
import { connectorName } from "../../core/point_text.js";
import { alternative } from "../../core/problems.js";
import { isOutOfService } from "../../core/status.js";
import { caption, linkTo, primaryButton } from "../../core/ui/elements.js";
import { useOnChange } from "../../core/ui/hooks.js";
import { icon, iconButton } from "../../core/ui/icons.js";
import { isElsewhere } from "../../core/zones.js";
import { LengthSelect } from "../length_select.js";
import { explainRefusal } from "../own_booking.js";
import { chosenStart } from "../start_now.js";
import { useTimeInput } from "../time_input.js";
import { changeStop, draftStops, moveStop, overlapsPrevious, removeStop } from "./trip_draft.js";

/** Return a stop as a charge for `useEstimateText`. */
export const chargeAt = ({ point_id: id, startMs, endMs }) => ({
  point: points.get(id),
  startMs,
  lengthMs: endMs - startMs,
});

/** Return why a stop's point can't be reserved; empty if it can. */
export function whyUnusable({ point_id: id }) {
  const point = points.get(id);
  if (point === undefined) return "";
  return whyNotTheirs(point) || (isOutOfService(point.status) ? whyOut(point) : "");
}

/**
 * The stop with the index `at`. `problem` is the node's refusal of the stop, or null, and `takeWindow(window)` takes the
 * window that the refusal offers. `onEdit()` is called when the user changes or removes the stop.
 */
export function PlannedStop({ stop, at, problem, takeWindow, onEdit }) {
  const takeButton = useRef(null);
  useOnChange(problem, () => takeButton.current?.focus());

  function flaw() {
    if (whyUnusable(stop)) return h("p", {}, `${whyUnusable(stop)} ${t("out.choose")}`);
    if (overlapsPrevious(at)) return h("p", {}, t("trip.overlap"));
    if (problem === null) return null;
    const free = alternative(problem);
    const label = free && t("trip.take", { when: windowText(...free, zoneAt(stop.point_id)) });
    const take = free && primaryButton(label, () => takeWindow(free), { ref: takeButton });
    return h("div", {}, h("p", {}, explainRefusal(problem, stop.point_id)), take);
  }

  const shownFlaw = flaw();
  return h(
    "li",
    { class: shownFlaw ? "stop refused" : "stop" },
    h("span", { class: "number" }, at + 1),
    h(StopPoint, { stop }),
    h(StopTools, { at, onEdit }),
    h(StopWindow, { stop, at, onEdit }),
    h("div", { class: "flaw", "aria-live": "polite" }, shownFlaw && [icon("warn"), shownFlaw]),
  );
}

function StopPoint({ stop }) {
  const id = stop.point_id;
  const point = points.get(id);
  return h(
    "div",
    { class: "what" },
    linkTo(`#/point/${id}`, nameOfPoint(id)),
    caption(point && joinFacts([point.company ?? point.node, power(point.max_power_w), connectorName(point)])),
    caption(useOfferLine(point)),
    h("small", {}, useEstimateText([chargeAt(stop)])),
  );
}

function StopTools({ at, onEdit }) {
  function remove() {
    removeStop(at);
    onEdit();
  }
  const tool = (symbol, key, onClick, disabled = false) =>
    iconButton(symbol, t(key, { at: at + 1 }), onClick, { disabled });
  return h(
    "div",
    { class: "tools" },
    tool("up", "trip.up", () => moveStop(at, -1), at === 0),
    tool("down", "trip.down", () => moveStop(at, 1), at === draftStops().length - 1),
    tool("close", "trip.remove", remove),
  );
}

function StopWindow({ stop, at, onEdit }) {
  const { point, startMs, lengthMs } = chargeAt(stop);
  const zone = zoneAt(stop.point_id);
  function edit(values) {
    changeStop(at, values);
    onEdit();
  }
  const start = useTimeInput({
    ms: startMs,
    zone,
    max: "9999-12-31T23:59",
    "aria-label": t("trip.start"),
    onPick: (ms) => edit({ ...chosenStart(ms), endMs: ms + lengthMs }),
  });
  const onLength = (ms) => edit({ endMs: startMs + ms });
  const length = h(LengthSelect, {
    ms: lengthMs,
    terms: point?.terms,
    "aria-label": t("booking.length"),
    onPick: onLength,
  });
  const zoneNames = () => ({
    name: zoneName(startMs, zone, "longGeneric"),
    offset: zoneName(startMs, zone, "shortOffset"),
  });
  const zoneNote = isElsewhere(startMs, zone) && caption(t("trip.zone", zoneNames()));
  return h("div", { class: "window" }, start.input, length, zoneNote, start.note);
}
