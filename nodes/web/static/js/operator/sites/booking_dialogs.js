// Dialogs in which an operator cancels, moves or makes drivers' bookings. Their argument `day` is the day that the page
// shows: `{zone, fromMs, untilMs, groupPoints}`.

import { get } from "../../core/api.js";
import { askForFields, closingButton, confirm, showDialog } from "../../core/dialog.js";
import { buttonRow, h, setChildren, setText, softText } from "../../core/dom.js";
import { bookedLine } from "../../core/estimate.js";
import { formField, needed } from "../../core/form_field.js";
import { capital, compareTexts, joinFacts, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { callIfUnchanged, isOutdated, pathOf } from "../../core/if_unchanged.js";
import { submit } from "../../core/outbox.js";
import { companyOf, nameOfPoint, points } from "../../core/point_store.js";
import { askAgain, OUTDATED, readPresent } from "../../core/present_booking.js";
import { explainFailure, toastError } from "../../core/problems.js";
import { failureText, showProgress } from "../../core/progress.js";
import { cancellationOf } from "../../core/request_kinds.js";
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

async function cancelReservation(reservation, day, note = null) {
  const question = t("site_day.cancel_ask", { name: reservation.driver_id });
  const content = note ?? softText(describe(reservation, day));
  if (!(await confirm(question, t("mine.cancel_yes"), t("mine.cancel_no"), content))) return;
  await cancel(reservation, (present, why) => cancelReservation(present, day, why));
}

/** Cancel a reservation or a waiting entry. If it has changed meanwhile, call `again` as `askAgain` does. */
async function cancel(booking, again) {
  const request = await submit(cancellationOf(booking, true)).finished;
  if (isOutdated(request.problem)) await askAgain(booking, again);
  else if (request.state === "refused") toast(explainFailure(request), "bad");
}

async function moveReservation(reservation, day, note = null) {
  const fields = windowFields(reservation.start_ms, reservation.end_ms, day.zone);
  const path = `${pathOf(reservation)}?by=operator`;
  const move = async (body, error) =>
    announce(await send({ kind: "move", method: "PATCH", path, body, before: reservation }, error), day);
  const result = await askForFields(t("move.title"), note ?? describe(reservation, day), fields, t("save"), move);
  if (result === OUTDATED) await askAgain(reservation, (present, why) => moveReservation(present, day, why));
}

/** Return the points to which a reservation can go: those of its site, or else its company's with the same connector. */
function otherPoints(reservation) {
  const own = points.get(reservation.point_id);
  const mustStay = reservation.trip_id || CONTRACT_ID.test(reservation.driver_id);
  if (own === undefined || mustStay) return [];
  const isOfCompany = ({ node }) => mayManage(node) && companyOf(node) === companyOf(own.node);
  const fits = (point) =>
    own.site_id ? point.site_id === own.site_id : isOfCompany(point) && point.connector === own.connector;
  const others = points.all().filter((point) => point.id !== own.id && fits(point));
  const isElsewhere = (point) => Number(point.node !== own.node);
  return others.sort((a, b) => isElsewhere(a) - isElsewhere(b) || compareTexts(a.name, b.name));
}

async function relocateReservation(reservation, day, note = null, chosenId = null) {
  const offered = otherPoints(reservation);
  const fields = { point_id: pointField(offered, []) };
  if (offered.some(({ id }) => id === chosenId)) fields.point_id.input.value = chosenId;
  const own = points.get(reservation.point_id);
  let booking = null; // the new reservation at another node, until the old one is cancelled

  async function move(body, error) {
    const target = points.get(body.point_id);
    if (booking === null && !(await acceptsPrice(reservation, target))) return null;
    const relocatesAnywhere = Boolean(reservation.version); // nodes before 0.16 relocate only within a site
    if (target.node !== own.node || !(own.site_id || relocatesAnywhere)) return rebook(body, error);
    const path = `${pathOf(reservation)}/relocate`;
    const ended = await send({ kind: "relocate", method: "POST", path, body, before: reservation }, error);
    return ended === null || ended === OUTDATED ? ended : announce({ ...reservation, point_id: target.id }, day);
  }

  /** Book first and cancel then, so that a failure never leaves the driver with nothing. A refusal undoes the booking. */
  async function rebook({ point_id }, error) {
    const pressedMs = Date.now();
    const { driver_id, start_ms, end_ms, departure_ms, wanted_wh } = reservation;
    booking ??= await book({ point_id, driver_id, ...restOf({ start_ms, end_ms }), departure_ms, wanted_wh }, error);
    if (booking === null) return null;
    const request = submit({ ...cancellationOf(reservation, true), pressedMs });
    await showProgress(error, request);
    if (request.state === "done") return announce(booking, day);
    if (request.state === "refused" && (await takeBack(booking, pressedMs))) booking = null;
    if (booking === null && isOutdated(request.problem)) return OUTDATED;
    fields.point_id.input.disabled = booking !== null;
    const both = booking && t("site_day.has_both", { name: driver_id, point: nameOfPoint(booking.point_id) });
    setChildren(error, both, " ", failureText(request));
    if (both && !error.closest("dialog").open) toast(both, "bad");
    return null;
  }

  const hint = note ?? describe(reservation, day);
  const result = await askForFields(t("site_day.relocate"), hint, fields, t("site_day.relocate_yes"), move);
  if (result === OUTDATED)
    await askAgain(reservation, (present, why) => relocateReservation(present, day, why, fields.point_id.input.value));
}

/** Cancel a booking that the same press has made. Resolves to whether the booking is gone. */
async function takeBack(booking, pressedMs) {
  const request = await submit({ ...cancellationOf(booking, true), pressedMs }).finished;
  return request.state === "done";
}

/** Resolve to whether a reservation may move to a point: its driver pays no more there, or the operator agrees. */
async function acceptsPrice(reservation, target) {
  const { start_ms: startMs, end_ms: endMs } = restOf(reservation);
  const powerW = Math.min(target.max_power_w, points.get(reservation.point_id).max_power_w);
  const charge = {
    driver_id: reservation.driver_id,
    start_ms: startMs,
    duration_s: Math.ceil((endMs - startMs) / 1000),
    energy_wh: reservation.wanted_wh ?? Math.floor((powerW * (endMs - startMs)) / HOUR_MS), // the same at both points
  };
  const [here, there] = await Promise.all(
    [reservation.point_id, target.id].map((id) => get(`/v1/points/${id}/quote`, charge)),
  );
  const isDearer = there.cost_minor > here.cost_minor || there.price_per_kwh_minor > reservation.price_per_kwh_minor;
  if (!isDearer && there.currency === reservation.currency) return true;
  const [price, before] = await Promise.all([there, reservation].map(bookedLine));
  const question = t("site_day.dearer", { point: target.name, name: reservation.driver_id, price, before });
  return confirm(question, t("place.dearer_yes"));
}

/** Take a waiting entry out of the line, after a question. */
export async function removeEntry(entry) {
  if (await confirm(t("site_day.remove_ask", { name: entry.driver_id }), t("site_day.remove")))
    await cancel(entry, removeEntry);
}

/** Ask for another time, and replace a waiting entry by a request for that time. */
export async function moveEntry(entry, day) {
  const name = entry.driver_id;
  const startMs = entry.start_ms ?? now();
  const endMs = entry.end_ms ?? startMs + entry.duration_s * 1000;
  const place = entry.point_id ? { point_id: entry.point_id } : { site_id: entry.site_id, connector: entry.connector };
  let isInLine = true;

  async function leaveLine() {
    await callIfUnchanged(entry, "DELETE", `${pathOf(entry)}?by=operator`);
    isInLine = false;
  }

  async function replace(window, error) {
    const isUnchanged = window.start_ms === entry.start_ms && window.end_ms === entry.end_ms;
    if (isUnchanged && isInLine) return entry;
    const pressedMs = Date.now();
    // Nodes confirm the cancellation of a cancelled entry, so only a read shows that the driver has left the line.
    if (isInLine && (await readPresent(entry)).status !== "WAITING") return OUTDATED;
    // A driver can't wait twice for the same time, so an entry that overlaps the new time has to end first.
    if (isInLine && (entry.start_ms === null || overlap(entry, window))) {
      setText(error, await obstacle(entry, window, day));
      if (error.textContent !== "") return null;
      await leaveLine();
    }
    const body = { ...place, ...restOf(window), driver_id: name, wanted_wh: entry.wanted_wh, wait: true };
    const booking = await book(body, error);
    try {
      if (booking !== null && isInLine) await leaveLine();
    } catch (failure) {
      if (isOutdated(failure) && (await takeBack(booking, pressedMs))) return OUTDATED;
      toastError(failure);
    }
    if (booking === null && !isInLine) {
      error.append(" ", t("site_day.requeue_failed", { name }));
      if (!error.closest("dialog").open) toast(error.textContent, "bad");
    }
    return announce(booking, day);
  }

  const fields = windowFields(startMs, endMs, day.zone);
  const result = await askForFields(t("move.title"), t("site_day.requeue", { name }), fields, t("save"), replace);
  if (result === OUTDATED) await askAgain(entry, (present) => moveEntry(present, day));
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

/** Send a request through the outbox. Resolves to the response, to `OUTDATED`, or to null after showing the failure in `error`. */
async function send(prepared, error) {
  const request = submit(prepared);
  await showProgress(error, request);
  if (request.state === "done") return request.answer;
  if (isOutdated(request.problem)) return OUTDATED;
  setChildren(error, failureText(request));
  return null;
}

const book = (body, error) =>
  send({ kind: "book_for", method: "POST", path: "/v1/reservations?by=operator", body }, error);

/** Say what a driver has got, which may be on another day than the page shows. Returns `booking`, which may be null or `OUTDATED`. */
function announce(booking, { zone }) {
  if (booking === null || booking === OUTDATED) return booking;
  const name = booking.driver_id;
  if (booking.status === "WAITING") toast(t("site_day.queued", { name, position: booking.position }));
  else {
    const when = windowText(booking.start_ms, booking.end_ms, zone);
    toast(t("site_day.booked", { name, point: nameOfPoint(booking.point_id), when }));
  }
  return booking;
}
