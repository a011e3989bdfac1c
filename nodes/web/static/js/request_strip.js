// Strip on every page: slow requests, a notice for each request without a response, and responses that came late.

import { h } from "preact";
import { Problem, Unreachable } from "./core/api.js";
import { windowText } from "./core/format.js";
import { t } from "./core/i18n.js";
import { identity, onIdentity } from "./core/identity.js";
import {
  closeNotice,
  dismiss,
  foundEffects,
  hasTakenEffect,
  isOpen,
  onOutbox,
  openRequests,
  stop,
  submit,
  unconfirmedRequests,
} from "./core/outbox.js";
import { nameOfPoint, zoneAt } from "./core/point_store.js";
import { explainDone, explainFailure, explainUnconfirmed } from "./core/problems.js";
import { cancellationOf, describeRequest, kindOf, subjectOf, tripCancellations } from "./core/request_kinds.js";
import { now } from "./core/server_time.js";
import { redraw } from "./core/store.js";
import { toast } from "./core/toast.js";
import { confirm } from "./core/ui/dialog.js";
import { actionButton, buttonLink, buttonRow } from "./core/ui/elements.js";
import { useClock } from "./core/ui/hooks.js";
import { noticeBar } from "./core/ui/icons.js";
import { refreshBookings } from "./driver/bookings.js";
import { placeName, wantedTime } from "./driver/waiting.js";

const QUICK_MS = 1_000; // a request that is answered sooner isn't listed, so that the page doesn't jump
const CHECK_MS = 3_000;
const RECENT_MS = 120_000; // a node that was frozen may answer a check before it executes the request in its socket
const CHECK_OLD_MS = 30_000;

const lateFailures = new Set(); // entries whose views had stopped waiting; each stays until the user closes it
const nextChecksMs = new Map(); // by key; Infinity while a check is under way

/** Start to follow the outbox's requests. */
export function followRequests() {
  onOutbox((entry) => {
    if (entry.state === "done") nextChecksMs.clear(); // the request may have changed what a notice shows
    if (entry.isLate) refreshBookings();
    if (entry.isLate && entry.state === "done") toast(lineOf(entry));
    else if (entry.isLate) lateFailures.add(entry);
    else if (entry.state === "unsent") toast(lineOf(entry), "bad");
  });
  onIdentity(() => lateFailures.clear());
  setInterval(() => !document.hidden && identity.isRead && unconfirmedRequests().forEach(check), QUICK_MS / 2);
}

/** Ask an unconfirmed request's node for the request's effects, if that is due. This only reads. */
async function check(request) {
  const { key } = request;
  const { effects } = kindOf(request);
  if (effects === undefined || Date.now() < nextChecksMs.get(key)) return;
  nextChecksMs.set(key, Infinity);
  const isSettled = foundEffects.has(key) && now() > request.madeMs + RECENT_MS;
  try {
    const found = await effects(request);
    if (found.length !== foundEffects.get(key)?.length) refreshBookings();
    foundEffects.set(key, found);
    redraw();
  } catch (error) {
    if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
  }
  nextChecksMs.set(key, Date.now() + (isSettled ? CHECK_OLD_MS : CHECK_MS));
}

function lineOf(request) {
  return `${describeRequest(request)}: ${newsOf(request)}`;
}

function newsOf(request) {
  if (isOpen(request)) return t("outbox.open");
  if (request.state === "done") return explainDone(request);
  if (request.state === "refused" || request.state === "unsent") return explainFailure(request);
  if (!hasTakenEffect(request) || subjectOf(request) !== "booking") return explainUnconfirmed(request);
  const found = foundEffects.get(request.key);
  return t("outbox.found.booking", { n: found.length, first: describeBooking(found[0]) });
}

/** Return the places and times of a trip, a reservation or a place in line. */
function describeBooking(booking) {
  if (booking.stops) return booking.stops.map(describeBooking).join("; ");
  if (booking.status === "WAITING") return t("outbox.entry", { name: placeName(booking), when: wantedTime(booking) });
  return `${nameOfPoint(booking.point_id)}, ${windowText(booking.start_ms, booking.end_ms, zoneAt(booking.point_id))}`;
}

/** Cancel the bookings that a notice shows, after a question that lists them. */
async function cancelFound(request) {
  const found = foundEffects.get(request.key);
  const lines = found.map((booking) => h("li", {}, describeBooking(booking)));
  const list = h("ul", { class: "day-list", tabindex: 0 }, lines);
  const question = t("outbox.cancel_ask", { n: found.length });
  if (!(await confirm(question, t("outbox.cancel_yes"), t("outbox.keep"), list))) return;
  const pressedMs = Date.now();
  const cancellations = found.flatMap((booking) =>
    booking.stops ? tripCancellations(booking) : cancellationOf(booking, request.kind === "book_for"),
  );
  for (const cancellation of cancellations) {
    const entry = await submit({ ...cancellation, pressedMs }).finished;
    if (entry.state === "refused") lateFailures.add(entry);
    if (entry.state !== "done") return;
  }
  toast(t("reservation.CANCELED"));
  foundEffects.set(request.key, []); // for the form that has sent the request
  dismiss(request);
  refreshBookings();
}

function close(request) {
  if (!lateFailures.delete(request)) closeNotice(request);
  redraw();
}

function buttonsOf(request) {
  if (isOpen(request)) return actionButton(t("outbox.stop"), () => stop(request));
  const closing = (label) => actionButton(t(label), () => close(request), { key: label });
  const found = hasTakenEffect(request) && !lateFailures.has(request) && subjectOf(request);
  if (found === "booking") return [actionButton(t("mine.cancel"), () => cancelFound(request)), closing("outbox.keep")];
  return [found === "charge" && buttonLink("#/mine", t("booking.see")), closing("close")];
}

const RequestNotice = ({ request }) =>
  noticeBar(isOpen(request) ? "pending" : "", "clock", lineOf(request), buttonRow(buttonsOf(request)));

/** The strip. A closed notice returns if its request takes effect after all. */
export function RequestStrip() {
  useClock(QUICK_MS / 2); // requests become slow, and other tabs store requests, without an event
  const slow = openRequests().filter(({ madeMs }) => now() > madeMs + QUICK_MS);
  const unconfirmed = unconfirmedRequests().filter((request) => !request.isHidden || hasTakenEffect(request));
  const keyOf = (request) => `${request.key} ${isOpen(request)} ${lateFailures.has(request)}`;
  const requests = [...slow, ...lateFailures, ...unconfirmed.toReversed()];
  return h(
    "div",
    { class: "requests" },
    requests.map((request) => h(RequestNotice, { key: keyOf(request), request })),
  );
}
