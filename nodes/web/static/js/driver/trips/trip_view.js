// Trip planner: reserves all stops, on any nodes, or none.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { endText, isOver } from "../../core/booking_end.js";
import { useEstimateText } from "../../core/estimate.js";
import { duration, joinFacts, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { driver } from "../../core/identity.js";
import { stop as stopRequest } from "../../core/outbox.js";
import { companyOf, nameOfPoint, zoneAt } from "../../core/point_store.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, insteadOfDefault, linkTo, outcomeArea, softText } from "../../core/ui/elements.js";
import { useOnChange } from "../../core/ui/hooks.js";
import { emptyState, icon, warningNote } from "../../core/ui/icons.js";
import { failureText, Progress, useRequest } from "../../core/ui/progress.js";
import { asStored } from "../bookings.js";
import { useDriverName } from "../driver_name.js";
import { failureNote } from "../request_buttons.js";
import { useMovingStart } from "../start_now.js";
import { chargeAt, PlannedStop, whyUnusable } from "./planned_stop.js";
import { pickPoint } from "./point_picker.js";
import { addStop, catchUpStops, draftStops, overlapsPrevious, postponeStop, setStops } from "./trip_draft.js";

export function TripPlanner() {
  const stops = draftStops();
  const name = useDriverName("trip-driver");
  const request = useRequest();
  const { entry, isSending } = request;
  const [refusal, setRefusal] = useState(null); // `{stop, problem}` of the last attempt; shown until that stop changes
  const reserveButton = useRef(null);
  const mayMoveStart = useMovingStart(request);
  useLayoutEffect(() => {
    if (mayMoveStart) catchUpStops();
  });
  useOnChange(driver(), () => setStops(draftStops())); // another name has deleted the stored draft
  // A change from outside the form, such as a stop that is added on the map, stops the request too.
  useOnChange(stops, () => isSending && stopRequest(Object.assign(entry, { isEdited: true })));

  async function send() {
    if (!name.apply()) return;
    setRefusal(null);
    const wanted = stops.map(({ point_id, startMs, endMs }) => ({ point_id, start_ms: startMs, end_ms: endMs }));
    const body = { driver_id: driver(), stops: wanted };
    const { state, problem } = await request.send({ kind: "trip", method: "POST", path: "/v1/trips", body });
    if (state === "refused") setRefusal({ stop: stops[problem.body.stop], problem });
  }

  async function discard() {
    if (!(await confirm(t("trip.clear_ask"), t("trip.clear"), t("trip.clear_no")))) return;
    if (draftStops().length === 0) return; // the trip was reserved during the question, and its confirmation stays
    setStops([]);
    request.clear();
  }

  function plannedStop(stop, at) {
    function takeWindow(window) {
      postponeStop(at, window);
      request.clear();
      reserveButton.current.focus();
    }
    const problem = refusal?.stop === stop ? refusal.problem : null;
    return h(PlannedStop, { stop, at, problem, takeWindow, onEdit: () => isSending || request.clear() });
  }

  const hasStops = stops.length > 0;
  const mayReserve = hasStops && !isSending && !stops.some((stop, at) => whyUnusable(stop) || overlapsPrevious(at));
  const reserve = { ref: reserveButton, type: "submit", class: "primary wide", disabled: !mayReserve };
  const form = h(
    "form",
    { class: "stack", onSubmit: insteadOfDefault(send) },
    hasStops ? h("ol", { class: "stops" }, stops.map(plannedStop)) : emptyState("trip", t("trip.empty")),
    actionButton([icon("plus"), t("trip.add")], addByName, { class: "wide" }),
    hasStops && h(Total, { stops }),
    name.field,
    outcomeArea(entry && h(Outcome, { entry, isSending })),
    h("button", reserve, t("trip.confirm")),
    hasStops && actionButton(t("trip.clear"), discard, { class: "link wide" }),
  );
  return [h("h1", { tabindex: -1 }, t("trip.title")), softText(t("trip.why")), form];
}

async function addByName() {
  const id = await pickPoint();
  if (id !== null) addStop({ point_id: id });
}

function Total({ stops }) {
  const cost = useEstimateText(stops.map(chargeAt));
  const chargingMs = stops.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0);
  const companies = new Set(stops.map(({ point_id: id }) => companyOf(id.split(".")[0])));
  const extent = joinFacts([
    t("trip.total", { n: stops.length, span: duration(chargingMs) }),
    t("trip.nodes", { n: companies.size }),
  ]);
  return h("p", { class: "summary" }, h("span", {}, extent), h("span", { class: "cost", role: "status" }, cost));
}

function Outcome({ entry, isSending }) {
  if (isSending) return h(Progress, { entry });
  if (entry.state === "done") return h(Confirmation, { stops: entry.answer.stops.map(asStored) });
  const at = entry.state === "refused" ? entry.problem.body.stop : null;
  const refusedStop = entry.body.stops[at];
  if (refusedStop === undefined) return failureNote(failureText(entry));
  return failureNote(t("trip.refused", { at: at + 1, name: nameOfPoint(refusedStop.point_id) }));
}

function Confirmation({ stops }) {
  function line(stop) {
    const when = windowText(stop.start_ms, stop.end_ms, zoneAt(stop.point_id));
    return h(
      "li",
      {},
      joinFacts([`${nameOfPoint(stop.point_id)}: ${when}`, isOver(stop) && t(`reservation.${stop.status}`)]),
    );
  }
  const ending = endText({ stops });
  const content = h(
    "div",
    {},
    h("p", {}, ending || t("trip.done")),
    h("ol", { class: "plain" }, stops.map(line)),
    linkTo("#/mine", t("booking.see")),
  );
  return ending ? warningNote(content) : h("div", { class: "note good" }, icon("check"), content);
}
