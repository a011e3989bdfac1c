// The driver's reservations whose points are out of service or retired, and the notices about them on every page.

import { bookings, onBookings, refreshBookings } from "./bookings.js";
import { h, setChildren, setText } from "./dom.js";
import { moment } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { driver } from "./identity.js";
import { onPoints, points } from "./point_store.js";
import { now } from "./server_time.js";
import { keep, recall } from "./settings.js";
import { isOutOfService } from "./status.js";
import { zoneOf } from "./zones.js";

const seen = new Set(); // ids of those that the page of bookings has shown since their points went out of service

/** Whether a reservation can't be used now because its point is out of service. */
export const isAffected = (item) => item.status === "RESERVED" && isOutOfService(points.get(item.point_id)?.status ?? item.point_status);

/** Return `{element, setCurrent, end}`. The notice stays until the user opens the page of bookings, which `setCurrent(view)` tells. */
export function affectedNotice() {
  let isListed = false; // the page of bookings is open
  const text = h("p", {});
  const element = h("div", { class: "notice", hidden: true, role: "alert" }, icon("warn"), text, h("a", { class: "button", href: "#/mine" }, t("affected.see")));

  function draw() {
    const affected = bookings("reservations").filter(isAffected);
    const ids = new Set(affected.map(({ id }) => id));
    for (const id of seen) if (!ids.has(id)) seen.delete(id);
    if (isListed) ids.forEach((id) => seen.add(id));
    const unseen = affected.filter(({ id }) => !seen.has(id));
    element.hidden = unseen.length === 0;
    if (element.hidden) return;
    const first = unseen.at(-1); // the newest are first
    const point = points.get(first.point_id);
    setText(text, t("affected.notice", { n: unseen.length, name: point?.name ?? first.point_id, when: moment(first.start_ms, now(), zoneOf(point)) }));
  }

  const retired = retiredNotice();
  const unsubscribes = [draw, retired.draw].flatMap((listener) => [onBookings(listener), onPoints(listener)]);
  draw();
  retired.draw();
  return {
    element: h("div", {}, element, retired.element),
    setCurrent(view) {
      isListed = view === "mine";
      draw();
    },
    end: () => unsubscribes.forEach((end) => end()),
  };
}

let readFor = ""; // the driver whose past reservations were read

/** Return `{element, draw}`: the notice of reservations that a retirement has cancelled, until their time or until it is closed. */
function retiredNotice() {
  let first;
  let closed = recall("retired", []); // ids of reservations
  const text = h("p", {});
  const element = h("div", { class: "notice", hidden: true, role: "alert" }, icon("warn"), text, h("button", { type: "button", onclick: close }, t("close")));

  function close() {
    keep("retired", (closed = [first.id, ...closed].slice(0, 100)));
    draw();
  }

  function draw() {
    const mayHaveCancelled = (point) => now() < point.retired_ms + (point.terms.horizon_s + point.terms.max_window_s) * 1000;
    if (driver() !== readFor && [...points.retired()].some(mayHaveCancelled)) {
      readFor = driver();
      refreshBookings(); // otherwise only those in force are read
    }
    first = bookings("reservations").findLast((item) => item.status === "CANCELED" && item.reason === "point-retired" && item.end_ms > now() && !closed.includes(item.id));
    element.hidden = first === undefined;
    if (element.hidden) return;
    const point = points.get(first.point_id);
    const words = `${t("affected.retired", { name: point?.name ?? first.point_id, when: moment(first.start_ms, now(), zoneOf(point)) })} `;
    if (text.firstChild?.data !== words) setChildren(text, words, h("a", { href: `#/point/${first.point_id}` }, t("mine.others")));
  }

  return { element, draw };
}
