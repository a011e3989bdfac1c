// Notices on every page: a reserved point is out of service or retired, or the driver's car has stopped charging.

import { useLayoutEffect } from "preact/hooks";
import { moment } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { nameOfPoint, points, zoneAt } from "../core/point_store.js";
import { now } from "../core/server_time.js";
import { isOutOfService } from "../core/status.js";
import { actionButton, buttonLink, linkTo } from "../core/ui/elements.js";
import { useClock, useRedraw } from "../core/ui/hooks.js";
import { noticeBar } from "../core/ui/icons.js";
import { keepOwn, recallOwn } from "../core/user_data.js";
import { bookings, refreshBookings, waitingEntries } from "./bookings.js";

const CLOSED_MOST = 100;
const IDLE_REDRAW_MS = 5_000; // the fee begins without an event

let seenIds = []; // of the reservations that the page of bookings has shown since their points went out of service
let closedIds = recallOwn("retired", []); // of the reservations whose notices of retirement were closed

/** Whether a reservation can't be used now because its point is out of service. */
export const isAffected = (item) =>
  item.status === "RESERVED" && isOutOfService(points.get(item.point_id)?.status ?? item.point_status);

const placeAndTime = (pointId, ms) => ({ name: nameOfPoint(pointId), when: moment(ms, zoneAt(pointId)) });

/** The notice of reservations whose points are out of service. It stays until the page of bookings has `listed` them. */
export function AffectedNotice({ isListed }) {
  const affected = bookings("reservations").filter(isAffected);
  seenIds = affected.map(({ id }) => id).filter((id) => isListed || seenIds.includes(id));
  const unseen = affected.filter(({ id }) => !seenIds.includes(id));
  const first = unseen.at(-1); // the newest are first
  const text = first && t("affected.notice", { n: unseen.length, ...placeAndTime(first.point_id, first.start_ms) });
  return noticeBar("", "warn", text, buttonLink("#/mine", t("affected.see")));
}

/** The notice of reservations that a retirement has cancelled, until their time or until it is closed. */
export function RetiredNotice() {
  const redraw = useRedraw();
  const needsPast = points.retired().some(mayHaveCancelled);
  useLayoutEffect(() => {
    if (needsPast) refreshBookings(); // otherwise only the reservations in force are read
  }, [needsPast, driver()]);
  const first = cancelledByRetirement().at(-1);
  function close() {
    closedIds = [first.id, ...closedIds].slice(0, CLOSED_MOST);
    keepOwn("retired", closedIds);
    redraw();
  }
  const content = first && [
    `${t("affected.retired", placeAndTime(first.point_id, first.start_ms))} `,
    linkTo(`#/point/${first.point_id}`, t("mine.others")),
  ];
  return noticeBar("", "warn", content, actionButton(t("close"), close));
}

/** Whether a retired point may have had a reservation whose time isn't over yet. */
const mayHaveCancelled = ({ retired_ms: retiredMs, terms }) =>
  now() < retiredMs + (terms.horizon_s + terms.max_window_s) * 1000;

function cancelledByRetirement() {
  const replacedIds = [...bookings("reservations"), ...waitingEntries()].map(({ replaces }) => replaces);
  const isCancelled = (item) => item.status === "CANCELED" && item.reason === "point-retired";
  const needsNotice = (item) => item.end_ms > now() && !replacedIds.includes(item.id) && !closedIds.includes(item.id);
  return bookings("reservations").filter((item) => isCancelled(item) && needsNotice(item));
}

/** The notice of when an idle fee begins. */
export function IdleNotice() {
  useClock(IDLE_REDRAW_MS);
  const idle = bookings("sessions").filter((item) => Number.isFinite(item.idle_fee_from_ms));
  const warning = ({ point_id: id, idle_fee_from_ms: fromMs }) =>
    t(fromMs > now() ? "idle.soon" : "idle.running", placeAndTime(id, fromMs));
  return noticeBar("idle", "clock", idle.map(warning).join(" "));
}
