// Trip planner: reserves all stops, on any nodes, or none.

import { confirm } from "../../core/dialog.js";
import {
  actionButton,
  caption,
  h,
  insteadOfDefault,
  keyed,
  labelled,
  linkTo,
  needsRedraw,
  outcomeArea,
  primaryButton,
  setChildren,
  setLink,
  setText,
  softText,
} from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { estimate, estimateText, offerLine, showWhenKnown } from "../../core/estimate.js";
import { duration, power, windowText, zoneName } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState, icon, iconButton, warningNote } from "../../core/icons.js";
import { driver, identity, onIdentity, setDriver } from "../../core/identity.js";
import { driverInput } from "../../core/legacy_input.js";
import { openRequests, submit } from "../../core/outbox.js";
import { whyNotTheirs, whyOut } from "../../core/point_facts.js";
import { companyOf, nameOfPoint, onPoints, points, zoneAt } from "../../core/point_store.js";
import { connectorName } from "../../core/point_text.js";
import { alternative, explain } from "../../core/problems.js";
import { failureText, showProgress } from "../../core/progress.js";
import { now } from "../../core/server_time.js";
import { isOutOfService } from "../../core/status.js";
import { isElsewhere, zoneOf } from "../../core/zones.js";
import { refreshBookings } from "../bookings.js";
import { lengthSelect } from "../length_select.js";
import { explainRefusal } from "../own_booking.js";
import { timeInput } from "../time_input.js";
import { pickPoint } from "./point_picker.js";
import {
  addStop,
  changeStop,
  draftStops,
  firstOverlap,
  moveStop,
  onDraft,
  removeStop,
  setStops,
} from "./trip_draft.js";

/** Show the planner; returns a function that ends it. */
export function tripView(place) {
  let refusal = null; // {at, problem} of the last attempt, until that stop is changed
  const list = h("ol", { class: "stops" });
  const empty = emptyState("trip", t("trip.empty"));
  const name = driverInput("trip-driver");
  const total = h("p", { class: "summary" }, h("span", {}), h("span", { class: "cost", role: "status" }));
  const outcome = outcomeArea();
  const reserve = h("button", { type: "submit", class: "primary wide" }, t("trip.confirm"));
  const add = actionButton(
    [icon("plus"), t("trip.add")],
    async () => {
      const point = await pickPoint();
      if (point !== null) addStop({ point_id: point.id }, now());
    },
    { class: "wide" },
  );
  const form = h(
    "form",
    { class: "stack", onsubmit: insteadOfDefault(send) },
    list,
    empty,
    add,
    total,
    !identity.authentication && labelled(t("booking.driver"), name),
    outcome,
    reserve,
    actionButton(t("trip.clear"), discard, { class: "link wide" }),
  );
  setChildren(place, h("h1", { tabindex: -1 }, t("trip.title")), softText(t("trip.why")), form);

  function draw() {
    const stops = draftStops();
    const overlap = firstOverlap();
    keyed(
      list,
      stops.map((stop, at) => ({ stop, at })),
      ({ at }) => String(at),
      makeStop,
      (element, item) => fillStop(element, item, overlap),
    );
    empty.hidden = stops.length > 0;
    reserve.disabled = stops.length === 0 || overlap >= 0 || stops.some(isOut) || openRequests("trip").length > 0;
    form.lastChild.hidden = stops.length === 0;
    const charging = stops.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0);
    const nodes = new Set(stops.map(({ point_id: id }) => companyOf(id.split(".")[0])));
    total.hidden = stops.length === 0;
    setText(
      total.firstChild,
      `${t("trip.total", { n: stops.length, span: duration(charging) })} · ${t("trip.nodes", { n: nodes.size })}`,
    );
    showWhenKnown(total.lastChild, JSON.stringify(stops), "…", estimateText(...stops.map(estimateOf)));
  }

  function makeStop({ at }) {
    const start = timeInput({
      type: "datetime-local",
      max: "9999-12-31T23:59",
      "aria-label": t("trip.start"),
      onPick: (ms) => editStop(at, { startMs: ms, endMs: ms + lengthOf(at) }),
    });
    const length = lengthSelect({
      "aria-label": t("booking.length"),
      onchange: () => editStop(at, { endMs: draftStops()[at].startMs + length.ms() }),
    });
    const small = (symbol, key, onclick) => iconButton(symbol, t(key, { at: at + 1 }), onclick);
    const zoneNote = caption();
    const element = h(
      "li",
      { class: "stop" },
      h("span", { class: "number" }, String(at + 1)),
      h("div", { class: "what" }, h("a", {}), caption(), caption(), h("small", {})),
      h(
        "div",
        { class: "tools" },
        small("up", "trip.up", () => {
          refusal = null;
          moveStop(at, -1);
        }),
        small("down", "trip.down", () => {
          refusal = null;
          moveStop(at, 1);
        }),
        small("close", "trip.remove", () => {
          refusal = null;
          removeStop(at);
          setChildren(outcome);
        }),
      ),
      h("div", { class: "window" }, start.input, length.select, zoneNote, start.note),
      h("div", { class: "flaw", "aria-live": "polite" }),
    );
    return Object.assign(element, { start, length, zoneNote });
  }

  const lengthOf = (at) => draftStops()[at].endMs - draftStops()[at].startMs;

  function editStop(at, values) {
    if (refusal?.at === at) refusal = null;
    setChildren(outcome);
    changeStop(at, values);
  }

  function fillStop(element, { stop, at }, overlap) {
    const [, what, tools, , flaw] = element.children;
    const point = points.get(stop.point_id);
    setLink(what.firstChild, `#/point/${stop.point_id}`, nameOfPoint(stop.point_id));
    setText(
      what.children[1],
      point === undefined
        ? ""
        : [point.company ?? point.node, power(point.max_power_w), connectorName(point)].join(" · "),
    );
    showWhenKnown(what.children[2], stop.point_id, "", point === undefined ? "" : offerLine(point));
    showWhenKnown(what.lastChild, JSON.stringify(stop), "…", estimateText(estimateOf(stop)));
    tools.children[0].disabled = at === 0;
    tools.children[1].disabled = at === draftStops().length - 1;
    const zone = zoneOf(point);
    element.start.show(stop.startMs, zone);
    setText(
      element.zoneNote,
      isElsewhere(stop.startMs, zone)
        ? t("trip.zone", {
            name: zoneName(stop.startMs, zone, "longGeneric"),
            offset: zoneName(stop.startMs, zone, "shortOffset"),
          })
        : "",
    );
    element.length.show(stop.endMs - stop.startMs, point?.terms);
    drawFlaw(flaw, stop, at, overlap);
    element.classList.toggle("refused", refusal?.at === at || overlap === at || isOut(stop));
  }

  function drawFlaw(flaw, stop, at, overlap) {
    const look = whyRefused(stop) || (overlap === at ? "overlap" : refusal?.at === at ? "refused" : "");
    if (!needsRedraw(flaw, look)) return;
    if (isOut(stop)) setChildren(flaw, icon("warn"), h("p", {}, `${look} ${t("out.choose")}`));
    else if (look === "overlap") setChildren(flaw, icon("warn"), h("p", {}, t("trip.overlap")));
    else if (look === "refused") {
      const free = alternative(refusal.problem);
      const zone = zoneAt(stop.point_id);
      setChildren(
        flaw,
        icon("warn"),
        h(
          "div",
          {},
          h("p", {}, explainRefusal(refusal.problem, stop.point_id)),
          free !== null &&
            primaryButton(t("trip.take", { when: windowText(...free, zone) }), () => acceptAlternative(at, free)),
        ),
      );
    } else setChildren(flaw);
  }

  /** Move a refused stop to its next free window, and later stops as far as they would overlap. */
  function acceptAlternative(at, [startMs, endMs]) {
    refusal = null;
    const moved = draftStops().map((stop) => ({ ...stop }));
    Object.assign(moved[at], { startMs, endMs });
    for (let next = at + 1; next < moved.length; next += 1) {
      const late = moved[next - 1].endMs - moved[next].startMs;
      if (late > 0)
        Object.assign(moved[next], { startMs: moved[next].startMs + late, endMs: moved[next].endMs + late });
    }
    setChildren(outcome);
    setStops(moved);
    reserve.focus();
  }

  async function discard() {
    if (!(await confirm(t("trip.clear_ask"), t("trip.clear"), t("trip.clear_no")))) return;
    if (draftStops().length === 0) return; // the trip was reserved during the question, and its confirmation stays
    refusal = null;
    setStops([]);
    setChildren(outcome);
  }

  function send() {
    if (!identity.authentication && !setDriver(name.value)) return;
    refusal = null;
    const stops = draftStops().map(({ point_id, startMs, endMs }) => ({ point_id, start_ms: startMs, end_ms: endMs }));
    watch(submit({ kind: "trip", method: "POST", path: "/v1/trips", body: { driver_id: driver(), stops } }));
    draw();
  }

  async function watch(entry) {
    await showProgress(outcome, entry);
    if (entry.state === "done") {
      refreshBookings();
      setStops([]);
      setChildren(
        outcome,
        h(
          "div",
          { class: "note good" },
          icon("check"),
          h(
            "div",
            {},
            h("p", {}, t("trip.done")),
            h(
              "ol",
              { class: "plain" },
              entry.answer.stops.map((stop) =>
                h(
                  "li",
                  {},
                  `${nameOfPoint(stop.point_id)}: ${windowText(stop.start_ms, stop.end_ms, zoneAt(stop.point_id))}`,
                ),
              ),
            ),
            linkTo("#/mine", t("booking.see")),
          ),
        ),
      );
    } else if (entry.state === "refused") {
      const at = entry.problem.body.stop ?? null;
      if (at !== null && at < draftStops().length) refusal = { at, problem: entry.problem };
      const named = at === null ? "" : (points.get(entry.body.stops[at]?.point_id)?.name ?? "");
      setChildren(
        outcome,
        warningNote(h("p", {}, at === null ? explain(entry.problem) : t("trip.refused", { at: at + 1, name: named })), {
          role: "alert",
        }),
      );
    } else setChildren(outcome, warningNote(h("p", {}, failureText(entry)), { role: "alert" }));
    draw();
    if (refusal !== null) list.children[refusal.at]?.querySelector(".flaw button")?.focus();
  }

  const unsubscribes = [
    onDraft(draw),
    onDraft(() => form.dispatchEvent(new Event("input"))), // also a change from outside the form stops its request
    onPoints(draw),
    onIdentity(draw),
    onIdentity(() => setStops(draftStops())), // another name has deleted the stored draft
  ];
  draw();
  return endAll(unsubscribes);
}

/** Return why a stop's point can't be reserved; empty if it can. */
function whyRefused({ point_id: id }) {
  const point = points.get(id);
  if (point === undefined) return "";
  return whyNotTheirs(point) || (isOutOfService(point.status) ? whyOut(point) : "");
}

const isOut = (stop) => whyRefused(stop) !== "";

const estimateOf = ({ point_id: id, startMs, endMs }) =>
  points.get(id) === undefined ? null : estimate(points.get(id), startMs, endMs - startMs);
