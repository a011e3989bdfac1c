// List of points, sorted by distance if a position is set, else by status.

import { actionButton, h, keyed, needsRedraw, setChildren, setProp, setText } from "../../core/dom.js";
import { offerLine, showPrice, showWhenKnown } from "../../core/estimate.js";
import { clock, compareTexts, day, distance, joinFacts, moment, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOperator, mayUse } from "../../core/identity.js";
import { metresBetween } from "../../core/point_facts.js";
import { connectorName } from "../../core/point_text.js";
import { now } from "../../core/server_time.js";
import { badge, STATUSES, shown } from "../../core/status.js";
import { zoneOf } from "../../core/zones.js";
import { filters, isFiltered } from "./filters.js";

const SHOWN_FIRST = 60;

/** Return `{element, show}`. `show(points, selectedId, isWaiting)` updates the list. `isWaiting`: more points may come. */
export function pointList() {
  let most = SHOWN_FIRST;
  let last = [[], null, false];
  const items = h("ul", { class: "points" });
  const reason = h("p", {});
  const create = h("a", { class: "button primary", href: "#/operator/points" }, t("list.create"));
  const empty = h("div", { class: "empty", hidden: true }, reason, create);
  const more = actionButton(t("list.more"), showMore, { class: "link wide", hidden: true });
  const element = h("div", { class: "list" }, items, empty, more);

  function showMore() {
    most += 200;
    show(...last);
  }

  function show(points, selected, isWaiting) {
    last = [points, selected, isWaiting];
    const ordered = [...points].sort(order);
    element.classList.toggle("loading", isWaiting);
    empty.hidden = ordered.length > 0 || isWaiting;
    setText(reason, t(isFiltered() ? "list.empty" : "list.none"));
    create.hidden = isFiltered() || !isOperator();
    more.hidden = ordered.length <= most;
    drawRows(items, ordered.slice(0, most), { selected, from: filters.near });
  }
  return { element, show };
}

/** Update a list's rows. With the place `from`, they also show the distance to it. */
export function drawRows(items, points, { selected = null, from = null }) {
  keyed(
    items,
    points,
    ({ id }) => id,
    row,
    (element, point) => fill(element, point, selected, from),
  );
}

function row(point) {
  const link = h(
    "a",
    { class: "row", href: `#/point/${point.id}` },
    h("span", { class: "sign" }),
    h("span", { class: "what" }, h("strong", {}), h("small", {})),
    h("span", { class: "when" }, h("span", {}, h("b", {}), h("small", {}, " / kWh")), h("small", {})),
    h("small", { class: "tariff soft" }),
  );
  return h("li", {}, link);
}

function fill(element, point, selected, from) {
  const link = element.firstChild;
  const [sign, what, when, tariff] = link.children;
  setProp(link, "aria-current", point.id === selected ? "true" : null);
  link.classList.toggle("stale", point.stale || !mayUse(point));
  if (needsRedraw(sign, point.status)) setChildren(sign, badge(point.status));
  setText(what.firstChild, point.name);
  const metres = from === null ? Infinity : metresBetween(from, point.location);
  const facts = [metres < Infinity && distance(metres), power(point.max_power_w), connectorName(point)];
  setText(
    what.lastChild,
    joinFacts([point.is_restricted && t("list.restricted"), ...facts, point.company ?? point.node]),
  );
  showPrice(when.firstChild.firstChild, point);
  tariff.hidden = !point.tariff_id;
  if (point.tariff_id) showWhenKnown(tariff, point.tariff_id, "", offerLine(point));
  setText(when.lastChild, availability(point));
  when.lastChild.className = mayUse(point) ? shown(point.status) : "";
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
  if (mayUse(a) !== mayUse(b)) return mayUse(a) ? -1 : 1;
  if (filters.near !== null) return metresBetween(filters.near, a.location) - metresBetween(filters.near, b.location);
  return STATUSES.indexOf(shown(a.status)) - STATUSES.indexOf(shown(b.status)) || compareTexts(a.name, b.name);
}
