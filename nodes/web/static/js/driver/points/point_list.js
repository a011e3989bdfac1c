// List of points, sorted by distance if a position is set, else by status.

import { h } from "preact";
import { useOfferLine, usePrice } from "../../core/estimate.js";
import { clock, compareTexts, day, distance, joinFacts, moment, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOperator, mayUse } from "../../core/identity.js";
import { metresBetween } from "../../core/point_facts.js";
import { missingCompaniesText } from "../../core/point_store.js";
import { connectorName } from "../../core/point_text.js";
import { now } from "../../core/server_time.js";
import { STATUSES, shown } from "../../core/status.js";
import { redraw } from "../../core/store.js";
import { actionButton, buttonLink } from "../../core/ui/elements.js";
import { badge } from "../../core/ui/status_marks.js";
import { zoneOf } from "../../core/zones.js";
import { filters, isFiltered } from "./filters.js";

const SHOWN_FIRST = 60;
const SHOWN_MORE = 200;

let shownMost = SHOWN_FIRST; // outlasts the list, so that the user returns to the same place

/** The list. `isWaiting`: more points may come. */
export function PointList({ points, isWaiting }) {
  function showMore() {
    shownMost += SHOWN_MORE;
    redraw();
  }
  return h(
    "div",
    { class: isWaiting ? "list loading" : "list" },
    pointRows(points.toSorted(order).slice(0, shownMost), filters.near),
    points.length === 0 && !isWaiting && h(NoPoints),
    points.length > shownMost && actionButton(t("list.more"), showMore, { class: "link wide" }),
  );
}

function NoPoints() {
  const create = !isFiltered() && isOperator() && buttonLink("#/operator/points", t("list.create"), "primary");
  return h("div", { class: "empty" }, h("p", {}, t(isFiltered() ? "list.empty" : "list.none")), create);
}

/** The note that names the companies whose points are missing or unknown. */
export function MissingCompanies() {
  const text = missingCompaniesText();
  return h("p", { class: "note lacking", role: "status", hidden: text === "" }, text);
}

/** Return rows that lead to points. With the place `from`, they also show the distance to it. */
export const pointRows = (points, from) =>
  h(
    "ul",
    { class: "points" },
    points.map((point) => h(PointRow, { key: point.id, point, from })),
  );

function PointRow({ point, from }) {
  const tariff = useOfferLine(point);
  const metres = from === null ? Infinity : metresBetween(from, point.location);
  const remarks = [point.is_restricted && t("list.restricted"), metres < Infinity && distance(metres)];
  const link = h(
    "a",
    { class: point.stale || !mayUse(point) ? "row stale" : "row", href: `#/point/${point.id}` },
    h(PointSummary, { point, remarks }),
    point.tariff_id && h("small", { class: "tariff soft" }, tariff),
  );
  return h("li", {}, link);
}

/** The content of a point's row. `remarks` precede the point's facts. */
export function PointSummary({ point, remarks = [] }) {
  const price = h("span", {}, h("b", {}, usePrice(point)), h("small", {}, " / kWh"));
  const facts = joinFacts([...remarks, power(point.max_power_w), connectorName(point), point.company ?? point.node]);
  const state = h("small", { class: mayUse(point) && shown(point.status) }, availability(point));
  return [
    h("span", { class: "sign", "data-look": point.status }, badge(point.status)),
    h("span", { class: "what" }, h("strong", {}, point.name), h("small", {}, facts)),
    h("span", { class: "when" }, price, state),
  ];
}

/** Return a point's status, when it is free next, or that the driver can't use it. */
export function availability(point) {
  if (!mayUse(point)) return t("list.no_agreement");
  const status = shown(point.status);
  const fromMs = point.next_free?.start_ms ?? null;
  if ((status === "RESERVED" || status === "CHARGING") && fromMs !== null && fromMs > now()) {
    const zone = zoneOf(point);
    const free =
      day(fromMs, zone) === t("today")
        ? t("list.free_at", { clock: clock(fromMs, zone) })
        : t("list.free_from", { when: moment(fromMs, zone) });
    return point.taken?.open_ended ? t("list.or_later", { free }) : free;
  }
  return t(`status.${status}`);
}

function order(a, b) {
  const { near } = filters;
  if (near === null || mayUse(a) !== mayUse(b)) return usableFirst(a, b);
  return metresBetween(near, a.location) - metresBetween(near, b.location);
}

/** Compare points by whether the driver may use them, then by status, then by name. */
export function usableFirst(a, b) {
  if (mayUse(a) !== mayUse(b)) return mayUse(a) ? -1 : 1;
  return STATUSES.indexOf(shown(a.status)) - STATUSES.indexOf(shown(b.status)) || compareTexts(a.name, b.name);
}
