// Notices on every page: a reserved point is out of service or retired, or the driver's car has stopped charging.

import { actionButton, h, linkTo, setChildren, setText } from "../core/dom.js";
import { endAll } from "../core/emitter.js";
import { moment } from "../core/format.js";
import { t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { driver } from "../core/identity.js";
import { nameOfPoint, onPoints, points, zoneAt } from "../core/point_store.js";
import { now } from "../core/server_time.js";
import { isOutOfService } from "../core/status.js";
import { keepOwn, recallOwn } from "../core/user_data.js";
import { bookings, onBookings, refreshBookings, waitingEntries } from "./bookings.js";

const seen = new Set(); // ids of those that the page of bookings has shown since their points went out of service

/** Whether a reservation can't be used now because its point is out of service. */
export const isAffected = (item) =>
  item.status === "RESERVED" && isOutOfService(points.get(item.point_id)?.status ?? item.point_status);

/** Return `{element, setCurrent, end}`. The notice stays until the user opens the page of bookings, which `setCurrent(view)` tells. */
export function affectedNotice() {
  let isListed = false; // the page of bookings is open
  const text = h("p", {});
  const element = noticeBar("", "warn", text, h("a", { class: "button", href: "#/mine" }, t("affected.see")));

  function draw() {
    const affected = bookings("reservations").filter(isAffected);
    const ids = new Set(affected.map(({ id }) => id));
    for (const id of seen) if (!ids.has(id)) seen.delete(id);
    if (isListed) for (const id of ids) seen.add(id);
    const unseen = affected.filter(({ id }) => !seen.has(id));
    element.hidden = unseen.length === 0;
    if (element.hidden) return;
    const first = unseen.at(-1); // the newest are first
    setText(text, t("affected.notice", { n: unseen.length, ...placeAndTime(first.point_id, first.start_ms) }));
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
    end: endAll(unsubscribes),
  };
}

let readFor = ""; // the driver whose past reservations were read

/** Return `{element, draw}`: the notice of reservations that a retirement has cancelled, until their time or until it is closed. */
function retiredNotice() {
  let first;
  let closed = recallOwn("retired", []); // ids of reservations
  const text = h("p", {});
  const element = noticeBar("", "warn", text, actionButton(t("close"), close));

  function close() {
    closed = [first.id, ...closed].slice(0, 100);
    keepOwn("retired", closed);
    draw();
  }

  function draw() {
    const mayHaveCancelled = (point) =>
      now() < point.retired_ms + (point.terms.horizon_s + point.terms.max_window_s) * 1000;
    if (driver() !== readFor && points.retired().some(mayHaveCancelled)) {
      readFor = driver();
      refreshBookings(); // otherwise only those in force are read
    }
    const replacedIds = [...bookings("reservations"), ...waitingEntries()].map(({ replaces }) => replaces);
    first = bookings("reservations").findLast(
      (item) =>
        item.status === "CANCELED" &&
        item.reason === "point-retired" &&
        item.end_ms > now() &&
        !replacedIds.includes(item.id) &&
        !closed.includes(item.id),
    );
    element.hidden = first === undefined;
    if (element.hidden) return;
    const words = `${t("affected.retired", placeAndTime(first.point_id, first.start_ms))} `;
    if (text.firstChild?.data !== words)
      setChildren(text, words, linkTo(`#/point/${first.point_id}`, t("mine.others")));
  }

  return { element, draw };
}

const REDRAW_MS = 5_000; // the fee begins without an event

/** Return `{element, end}`: the notice of when an idle fee begins. */
export function idleNotice() {
  const text = h("p", {});
  const element = noticeBar("idle", "clock", text);

  function draw() {
    const idle = bookings("sessions").filter((item) => Number.isFinite(item.idle_fee_from_ms));
    element.hidden = idle.length === 0;
    setText(text, idle.map(warning).join(" "));
  }

  const unsubscribe = onBookings(draw);
  const timer = setInterval(draw, REDRAW_MS);
  draw();
  return {
    element,
    end() {
      clearInterval(timer);
      unsubscribe();
    },
  };
}

function warning({ point_id: id, idle_fee_from_ms: fromMs }) {
  return t(fromMs > now() ? "idle.soon" : "idle.running", placeAndTime(id, fromMs));
}

/** Return a bar above the page, hidden at first. `kind` is a class. */
export const noticeBar = (kind, symbol, ...children) =>
  h("div", { class: `notice ${kind}`, hidden: true, role: "alert" }, icon(symbol), children);

const placeAndTime = (pointId, ms) => ({ name: nameOfPoint(pointId), when: moment(ms, zoneAt(pointId)) });
