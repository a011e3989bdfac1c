// Dialogs in which an operator cancels, moves or makes drivers' bookings. Their argument `day` is the day that the page
// shows: `{zone, fromMs, untilMs, groupPoints}`.

import { call, get } from "../../core/api.js";
import { askForFields, closingButton, confirm, showDialog } from "../../core/dialog.js";
import { buttonRow, h, setChildren, setText, softText } from "../../core/dom.js";
import { formField, needed } from "../../core/form_field.js";
import { capital, compareTexts, joinFacts, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { submit } from "../../core/outbox.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { explainFailure, toastError } from "../../core/problems.js";
import { failureText, showProgress } from "../../core/progress.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { localText, timesOf } from "../../core/zones.js";
import { settledName } from "../drivers/driver_name.js";
import { pointTrouble } from "./day_chart.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const VISIT_START_MS = 9 * HOUR_MS; // after midnight; proposed for days other than today
const VISIT_MS = 2 * HOUR_MS;
const CONTRACT_ID = /^C[A-Z2-7]{19}@/; // a partner's driver

/** Show a reservation with the actions that its status allows, and carry out the chosen action. */
export async function manageReservation(reservation, day) {
  const isReserved = reservation.status === "RESERVED";
  const buttons = buttonRow(
    (isReserved || reservation.status === "ACTIVE") && closingButton(t("mine.move"), "move"),
    isReserved && otherPoints(reservation).length > 0 && closingButton(t("site_day.relocate"), "relocate"),
    isReserved && closingButton(t("mine.cancel_yes"), "cancel"),
    closingButton(t("close"), "", { autofocus: true }),
  );
  const action = await showDialog(h("h2", {}, reservation.driver_id), [softText(describe(reservation, day)), buttons]);
  if (action === "move") await moveReservation(reservation, day);
  if (action === "relocate") await relocateReservation(reservation, day);
  if (action === "cancel") await cancelReservation(reservation, day);
}

async function cancelReservation(reservation, day) {
  const question = t("site_day.cancel_ask", { name: reservation.driver_id });
  if (!(await confirm(question, t("mine.cancel_yes"), t("mine.cancel_no"), softText(describe(reservation, day)))))
    return;
  const request = submit(cancellation(reservation));
  await request.finished;
  if (request.state === "refused") toast(explainFailure(request), "bad");
}

const cancellation = ({ id }) => ({ kind: "cancel", method: "DELETE", path: `/v1/reservations/${id}?by=operator` });

function moveReservation(reservation, day) {
  const fields = windowFields(reservation.start_ms, reservation.end_ms, day.zone);
  return askForFields(t("move.title"), describe(reservation, day), fields, t("save"), async (window, error) => {
    if (window.start_ms === reservation.start_ms) window.start_ms = undefined; // a start that has passed can't be asked for
    const path = `/v1/reservations/${reservation.id}?by=operator`;
    return announce(await send({ kind: "move", method: "PATCH", path, body: window, before: reservation }, error), day);
  });
}

/** Return the points to which a reservation can go: those of its site, or else its node's points with the same connector. */
function otherPoints(reservation) {
  const own = points.get(reservation.point_id);
  const mustStay = reservation.trip_id || CONTRACT_ID.test(reservation.driver_id);
  if (own === undefined || mustStay) return [];
  const fits = (point) =>
    own.site_id ? point.site_id === own.site_id : point.node === own.node && point.connector === own.connector;
  const others = points.all().filter((point) => point.id !== own.id && fits(point));
  return others.sort((a, b) => compareTexts(a.name, b.name));
}

function relocateReservation(reservation, day) {
  const fields = { point_id: pointField(otherPoints(reservation), []) };
  const path = `/v1/reservations/${reservation.id}/relocate`;
  const relocate = (body, error) => send({ kind: "relocate", method: "POST", path, body }, error);
  let booking = null;

  /** Nodes relocate only within a site. Book first and cancel then, so that a failure never leaves the driver with nothing. */
  async function rebook({ point_id }, error) {
    const pressedMs = Date.now();
    const { driver_id, start_ms, end_ms, departure_ms, wanted_wh } = reservation;
    booking ??= await book({ point_id, driver_id, ...restOf({ start_ms, end_ms }), departure_ms, wanted_wh }, error);
    if (booking === null) return null;
    fields.point_id.input.disabled = true;
    if (await send({ ...cancellation(reservation), pressedMs }, error)) return announce(booking, day);
    error.prepend(t("site_day.has_both", { name: driver_id, point: nameOfPoint(booking.point_id) }), " ");
    if (!error.closest("dialog").open) toast(error.firstChild.textContent, "bad");
    return null;
  }

  const move = points.get(reservation.point_id).site_id ? relocate : rebook;
  return askForFields(t("site_day.relocate"), describe(reservation, day), fields, t("site_day.relocate_yes"), move);
}

/** Take a waiting entry out of the line, after a question. */
export async function removeEntry(entry) {
  if (await confirm(t("site_day.remove_ask", { name: entry.driver_id }), t("site_day.remove")))
    await call("DELETE", `/v1/waiting/${entry.id}?by=operator`).catch(toastError);
}

/** Ask for another time, and replace a waiting entry by a request for that time. */
export function moveEntry(entry, day) {
  const name = entry.driver_id;
  const startMs = entry.start_ms ?? now();
  const endMs = entry.end_ms ?? startMs + entry.duration_s * 1000;
  const place = entry.point_id ? { point_id: entry.point_id } : { site_id: entry.site_id, connector: entry.connector };
  let isInLine = true;

  async function leaveLine() {
    await call("DELETE", `/v1/waiting/${entry.id}?by=operator`);
    isInLine = false;
  }

  async function replace(window, error) {
    const isUnchanged = window.start_ms === entry.start_ms && window.end_ms === entry.end_ms;
    if (isUnchanged && isInLine) return entry;
    // A driver can't wait twice for the same time, so an entry that overlaps the new time has to end first.
    if (isInLine && (entry.start_ms === null || overlap(entry, window))) {
      setText(error, await obstacle(entry, window, day));
      if (error.textContent !== "") return null;
      await leaveLine();
    }
    const body = { ...place, ...restOf(window), driver_id: name, wanted_wh: entry.wanted_wh, wait: true };
    const booking = await book(body, error);
    if (booking !== null && isInLine) await leaveLine().catch(toastError);
    if (booking === null && !isInLine) {
      error.append(" ", t("site_day.requeue_failed", { name }));
      if (!error.closest("dialog").open) toast(error.textContent, "bad");
    }
    return announce(booking, day);
  }

  const fields = windowFields(startMs, endMs, day.zone);
  return askForFields(t("move.title"), t("site_day.requeue", { name }), fields, t("save"), replace);
}

const overlap = (one, other) => one.start_ms < other.end_ms && other.start_ms < one.end_ms;

/** Resolve to why the node would refuse a waiting driver's new window; empty if no reason is known. */
async function obstacle(entry, window, { groupPoints }) {
  const ids = groupPoints.map(({ id }) => id);
  const lengthS = (window.end_ms - restOf(window).start_ms) / 1000;
  function allows(id) {
    const { min_window_s: leastS = 0, max_window_s: mostS = Infinity } = points.get(id)?.terms ?? {};
    return leastS <= lengthS && lengthS <= mostS;
  }
  if (!(entry.point_id ? [entry.point_id] : ids).some(allows)) return t("site_day.bad_length");
  const values = { driver_id: entry.driver_id, limit: 500 };
  const pages = await Promise.all([get("/v1/reservations", { ...values, active: true }), get("/v1/waiting", values)]);
  const isHere = (item) => ids.includes(item.point_id) || (Boolean(item.site_id) && item.site_id === entry.site_id);
  const others = pages.flatMap(({ items }) => items).filter((item) => item.id !== entry.id && isHere(item));
  return others.some((item) => overlap(item, window)) ? t("site_day.has_other", { name: entry.driver_id }) : "";
}

/** Ask for a name, a time and a point, and reserve. */
export function bookForVisitor(day) {
  const siteId = day.groupPoints[0].site_id;
  const isFuture = day.fromMs > now();
  const startMs = isFuture ? day.fromMs + VISIT_START_MS : Math.ceil(now() / HOUR_MS) * HOUR_MS;
  const fields = {
    driver_id: formField({ id: "visitor", label: t("drivers.name"), check: needed, maxlength: 100 }),
    ...windowFields(startMs, startMs + VISIT_MS, day.zone),
    point_id: pointField(day.groupPoints, siteId ? [["", t("site_day.any_point")]] : []),
  };

  async function reserve({ driver_id: typedName, point_id: pointId, ...window }, error) {
    const name = await settledName(typedName);
    if (name === null) return null;
    const place = pointId ? { point_id: pointId } : { site_id: siteId };
    const body = { ...place, ...restOf(window), driver_id: name };
    return announce(await book(body, error), day);
  }

  return askForFields(t("site_day.visitor"), t("site_day.visitor_hint"), fields, t("booking.reserve"), reserve);
}

/** Return the part of a window that is still ahead, because nodes refuse a start in the past. */
const restOf = (window) => ({ ...window, start_ms: Math.max(window.start_ms, Math.round(now())) });

/** Return the form fields `start_ms` and `end_ms`, which take local times of a zone. */
function windowFields(startMs, endMs, zone) {
  function readTime(text, initialMs) {
    if (text === localText(initialMs, zone)) return { value: initialMs }; // an unchanged time keeps its seconds
    const [value] = Number.isNaN(Date.parse(`${text}Z`)) ? [] : timesOf(text, zone);
    return value === undefined ? { flaw: t("site_day.no_time") } : { value };
  }
  const hadBegun = startMs <= now();
  function checkStart(text) {
    const result = readTime(text, startMs);
    const isKept = hadBegun && result.value === startMs;
    return result.value < now() - MINUTE_MS && !isKept ? { flaw: t("site_day.past") } : result;
  }
  function checkEnd(text) {
    const result = readTime(text, endMs);
    return result.value <= Math.max(start.read().value ?? 0, now()) ? { flaw: t("site_day.backwards") } : result;
  }
  const timeField = (id, label, ms, check) =>
    formField({ id, label, check, type: "datetime-local", value: localText(ms, zone) });
  const start = timeField("window-start", t("booking.start"), startMs, checkStart);
  return { start_ms: start, end_ms: timeField("window-end", t("site_day.end"), endMs, checkEnd) };
}

/** Return the form field that chooses a point. Points that work are offered first, after `firstOptions`. */
function pointField(points, firstOptions) {
  const working = points.filter((point) => !pointTrouble(point));
  const options = [...working, ...points.filter(pointTrouble)].map((point) => [
    point.id,
    joinFacts([point.name, pointTrouble(point)]),
  ]);
  return formField({ id: "point", label: t("operator.point"), options: [...firstOptions, ...options] });
}

function describe(reservation, { zone }) {
  const when = capital(windowText(reservation.start_ms, reservation.end_ms, zone));
  return joinFacts([nameOfPoint(reservation.point_id), when]);
}

/** Send a request through the outbox. Resolves to the response, or to null after showing the failure in `error`. */
async function send(prepared, error) {
  const request = submit(prepared);
  await showProgress(error, request);
  if (request.state === "done") return request.answer;
  setChildren(error, failureText(request));
  return null;
}

const book = (body, error) =>
  send({ kind: "book_for", method: "POST", path: "/v1/reservations?by=operator", body }, error);

/** Say what a driver has got, which may be on another day than the page shows. Returns `booking`, which may be null. */
function announce(booking, { zone }) {
  if (booking === null) return null;
  const name = booking.driver_id;
  if (booking.status === "WAITING") toast(t("site_day.queued", { name, position: booking.position }));
  else {
    const when = windowText(booking.start_ms, booking.end_ms, zone);
    toast(t("site_day.booked", { name, point: nameOfPoint(booking.point_id), when }));
  }
  return booking;
}
