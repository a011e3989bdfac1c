// View of one point: status, terms, and the form that reserves it.

import { Problem } from "../../core/api.js";
import {
  actionButton,
  definition,
  emptyText,
  h,
  insteadOfDefault,
  labelled,
  needsRedraw,
  outcomeArea,
  setChildren,
  setProp,
  setText,
  smallText,
  softText,
} from "../../core/dom.js";
import { estimate, estimateText, lacksMeter, offerLine, readTariff, showWhenKnown } from "../../core/estimate.js";
import { ago, duration, joinFacts, moment, power, rate } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { backLink, icon, warningNote } from "../../core/icons.js";
import { driver, isOperator, mayManage, mayUse, promptForName } from "../../core/identity.js";
import { submit } from "../../core/outbox.js";
import { directionsTo } from "../../core/outside_links.js";
import { onPoints, points, refreshPoint } from "../../core/point_store.js";
import { connectorName } from "../../core/point_text.js";
import { explain } from "../../core/problems.js";
import { failureText, showProgress } from "../../core/progress.js";
import { now } from "../../core/server_time.js";
import { shown, statusChip } from "../../core/status.js";
import { zoneOf } from "../../core/zones.js";
import { bookingForm } from "../booking_form.js";
import { storeBooking } from "../bookings.js";
import { allowedLength, lengthSelect } from "../length_select.js";
import { needsFields } from "../needs_fields.js";
import { explainRefusal } from "../own_booking.js";
import { addStop } from "../trips/trip_draft.js";
import { outOfServiceNote } from "./out_of_service.js";
import { availability } from "./point_list.js";

const CHARGE_MS = 2 * 3_600_000; // of a charge without a reservation, until the user chooses another

/** Show the view; returns a function that ends it. `onReady(point)` is called once the point is loaded. */
export function pointView(place, id, { onReady }) {
  let form = null;
  const head = h("header", { class: "point-head" });
  const facts = h("dl", { class: "facts" });
  const tariff = h("p", { class: "tariff-line" });
  const description = h("p", { class: "soft small tariff-text" });
  const noMeter = h("p", { class: "note", hidden: true }, t("point.no_meter"));
  const charge = plugIn();
  const outOfService = outOfServiceNote();
  const running = h("div", { hidden: true });
  const rest = h("div", {}, h("p", { class: "skeleton" }));
  const back = backLink("#/", t("point.all"));
  setChildren(
    place,
    back,
    head,
    outOfService.element,
    tariff,
    description,
    facts,
    noMeter,
    running,
    charge.element,
    rest,
  );

  function draw() {
    const point = points.get(id);
    if (point === undefined) return;
    drawHead(head, point);
    drawFacts(facts, point);
    tariff.hidden = description.hidden = !point.tariff_id;
    if (point.tariff_id) {
      showWhenKnown(tariff, point.tariff_id, "…", offerLine(point));
      showWhenKnown(description, point.tariff_id, "", readTariff(point.tariff_id).then(descriptionOf));
    }
    outOfService.draw(point);
    charge.draw(point);
    rest.hidden = Boolean(point.retired_ms) || !mayUse(point);
    drawRunning(running, point);
    if (form === null) {
      if (mayUse(point)) lacksMeter(point).then((isLacking) => (noMeter.hidden = !isLacking));
      form = bookingForm(point, {
        onTrip(startMs, endMs) {
          addStop({ point_id: point.id, startMs, endMs });
          location.hash = "#/trip";
        },
      });
      setChildren(rest, h("h2", {}, t("booking.title")), form.element);
      onReady(point);
    }
  }

  const unlisten = onPoints(draw);
  draw();
  refreshPoint(id).catch((error) => {
    if (error instanceof Problem && error.status === 404) setChildren(place, back, emptyText(t("point.unknown")));
    else if (form === null) setChildren(rest, emptyText(explain(error)));
  });
  return () => {
    unlisten();
    form?.end();
  };
}

/** Return the operator's own words about a tariff, if possible in the page's language. */
function descriptionOf(version) {
  const texts = version?.summary.texts ?? {};
  return texts[language().slice(0, 2)] ?? Object.values(texts)[0] ?? "";
}

/** Let an operator stop the point's charge. Drivers never load that code. */
async function drawRunning(place, point) {
  const sessionId = (isOperator() && mayManage(point.node) && point.session_id) || "";
  if (place.dataset.session === sessionId) return;
  place.dataset.session = sessionId;
  place.hidden = sessionId === "";
  const module = place.hidden ? null : await import("../../operator/billing/stop_charge.js").catch(() => null);
  if (place.dataset.session === sessionId) setChildren(place, module?.operatorsCharge(sessionId));
}

function drawHead(head, point) {
  if (head.firstChild === null)
    setChildren(
      head,
      h("h1", { tabindex: -1 }),
      softText(),
      h("p", { class: "line" }),
      h(
        "a",
        { class: "button directions", target: "_blank", rel: "noopener" },
        icon("directions"),
        t("point.directions"),
      ),
    );
  const [title, where, line, directions] = head.children;
  setProp(directions, "href", directionsTo(point.location));
  directions.hidden = !directions.hasAttribute("href");
  setText(title, point.name);
  document.title = `${point.name} · Recarga`;
  setText(where, joinFacts([point.location.address, point.id]));
  const noShowMs = point.taken?.no_show_ms ?? null;
  const unused = noShowMs === null ? "" : t("point.unused", { when: moment(noShowMs, zoneOf(point)) });
  const look = `${point.status} ${availability(point)} ${unused} ${point.stale} ${point.is_restricted} ${document.documentElement.lang}`;
  if (!needsRedraw(line, look)) return;
  setChildren(
    line,
    statusChip(point.status),
    (shown(point.status) !== "AVAILABLE" || !mayUse(point)) &&
      availability(point) !== t(`status.${shown(point.status)}`) &&
      h("span", { class: "soft" }, availability(point)),
    unused !== "" && h("span", { class: "soft small" }, unused),
    point.is_restricted && h("span", { class: "tag" }, t("point.restricted")),
    point.stale && h("span", { class: "tag" }, t("point.stale", { ago: ago(now() - point.as_of_ms) })),
  );
}

function drawFacts(facts, point) {
  const { terms } = point;
  const rows = [
    [t("point.power"), power(point.max_power_w)],
    [t("point.connector"), connectorName(point)],
    [t(point.tariff_id ? "point.price_now" : "point.price"), rate(point.price_per_kwh_minor, point.currency)],
    [t("point.node"), point.company ?? point.node],
    [
      t("point.cancel"),
      terms.cancel_until_s === 0
        ? t("point.cancel_any")
        : t("point.cancel_until", { span: duration(terms.cancel_until_s * 1000) }),
    ],
    [t("point.no_show"), duration(terms.no_show_s * 1000)],
  ];
  const look = JSON.stringify(rows);
  if (!needsRedraw(facts, look)) return;
  setChildren(
    facts,
    rows.map(([name, value]) => definition(name, value)),
  );
}

/** Return `{element, draw}`: the form that starts a charge without a reservation; hidden unless the point is free, or has
 * a car that may be the driver's. */
function plugIn() {
  let point = null;
  const length = lengthSelect({ id: "charge-length" });
  const button = actionButton([icon("plug"), t("point.start_now")], start);
  const end = smallText();
  const cost = h("p", { class: "small" });
  const outcome = outcomeArea();
  const needs = needsFields("charge");
  const plugged = h("p", {}, t("point.plugged"));
  const element = h(
    "form",
    { class: "plug-in", hidden: true, onchange: showEnd, onsubmit: insteadOfDefault(() => {}) }, // Enter starts no charge
    plugged,
    h("div", { class: "fields" }, labelled(t("point.length"), length.select), button),
    end,
    cost,
    needs.element,
    outcome,
  );

  function showEnd() {
    const wishedMs = now() + length.ms();
    const nextMs = point.next_free?.end_ms ?? Infinity;
    setText(
      end,
      t(nextMs < wishedMs ? "point.until_next" : "point.until", {
        when: moment(Math.min(wishedMs, nextMs), zoneOf(point)),
      }),
    );
    const lengthMs = Math.max(1, Math.round((Math.min(wishedMs, nextMs) - now()) / 60_000)) * 60_000;
    if (!element.hidden)
      showWhenKnown(cost, point.id, "…", estimateText(estimate(point, null, lengthMs, needs.wantedWh())));
  }

  async function start() {
    const stated = needs.read();
    if (stated === null) return;
    if (driver() === "") await promptForName(t("point.start_now"));
    if (driver() === "") return;
    button.disabled = true;
    const entry = submit({
      kind: "plug_in",
      method: "POST",
      path: `/v1/points/${point.id}/start`,
      body: { driver_id: driver(), duration_s: length.ms() / 1000, ...stated },
    });
    await showProgress(outcome, entry);
    button.disabled = false;
    if (entry.state === "done") {
      storeBooking("sessions", entry.answer);
      if (element.isConnected) location.hash = "#/mine";
      return;
    }
    const why = entry.state === "refused" ? explainRefusal(entry.problem, point.id) : failureText(entry, start);
    setChildren(outcome, warningNote(h("p", {}, why), { role: "alert" }));
  }

  return {
    element,
    draw(next) {
      if (point === null) {
        length.show(allowedLength(CHARGE_MS, next.terms), next.terms);
        needs.show({}, zoneOf(next));
      }
      point = next;
      plugged.hidden = point.status !== "BLOCKED";
      element.hidden = !mayUse(point) || (point.status !== "AVAILABLE" && plugged.hidden);
      showEnd();
    },
  };
}
