// What the operator's dialogs about bookings share: their form, their fields, and their requests. Their argument `day` is
// the day that the page shows: `{zone, fromMs, untilMs, groupPoints}`.

import { h } from "preact";
import { capital, joinFacts, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOutdated } from "../../core/if_unchanged.js";
import { submit } from "../../core/outbox.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explainOutcome } from "../../core/problems.js";
import { cancellationOf } from "../../core/request_kinds.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { FormDialog, openDialog } from "../../core/ui/dialog.js";
import { smallText } from "../../core/ui/elements.js";
import { FormError, useFields } from "../../core/ui/form.js";
import { askAgain, OUTDATED } from "../../core/ui/present_booking.js";
import { progressOrFailure, useRequest } from "../../core/ui/progress.js";
import { placeName } from "../../core/waiting.js";
import { localText, timesOf } from "../../core/zones.js";
import { pointTrouble } from "./day_chart.js";

const MINUTE_MS = 60_000;

/**
 * As `askForFields`, for requests that go through the outbox. `act(values, dialog)` gets the dialog's `form`, its
 * `request` of `useRequest`, and `send(request)`, which resolves to the response, to `OUTDATED`, or to null after a failure.
 */
export const askToSend = (title, hint, fields, yes, act) =>
  openDialog(RequestDialog, { title, hint, fields, yes, act });

function RequestDialog({ title, hint, fields, yes, act }) {
  const { form, elements } = useFields(fields);
  const request = useRequest();
  async function send(prepared) {
    const { state, answer, problem } = await request.send(prepared);
    if (state === "done") return answer;
    return isOutdated(problem) ? OUTDATED : null;
  }
  function onSend() {
    const values = form.read();
    request.clear();
    return values && act(values, { form, request, send }).catch((refusal) => form.revealRefusal(refusal));
  }
  const shownHint = typeof hint === "string" ? smallText(hint) : hint;
  return h(
    FormDialog,
    { title, yes, onSend },
    shownHint,
    elements,
    progressOrFailure(request.entry),
    h(FormError, { form }),
  );
}

/** Return the request that books for a driver. */
export const bookingOf = (body) => ({ kind: "book_for", method: "POST", path: "/v1/reservations?by=operator", body });

/** Cancel a reservation or a waiting entry. If it has changed meanwhile, call `again` as `askAgain` does. */
export async function cancelBooking(booking, again) {
  const request = await submit(cancellationOf(booking, true)).finished;
  if (isOutdated(request.problem)) await askAgain(booking, again);
  else if (request.state === "refused") toast(explainOutcome(request), "bad");
}

/**
 * Return the function `replace(wish, dialog)`, which gives a driver a new booking in place of the `old` booking, within a dialog
 * of `askToSend`. It books first and cancels then, so that a failure never leaves the driver with nothing. If the old
 * booking has to stay, the new one is cancelled again. `replace` resolves as the dialog's `send` does. The next call goes on
 * where a failure has stopped it, and `replace.isHalfDone()` says whether the driver may have both bookings.
 */
export function replacing(old) {
  let booked = null; // the entry of the request for the new booking
  async function replace(wish, { form, request }) {
    const pressedMs = Date.now();
    if (booked?.state !== "done") booked = await request.send({ ...bookingOf(wish), kind: "rebook" });
    if (booked.state !== "done") return null;
    const cancellation = cancellationOf(old, true);
    const asMove = { ...cancellation, path: `${cancellation.path}&moved=true`, pressedMs };
    const { state, answer, problem } = await request.send(asMove);
    const hadLeftLine = old.status === "WAITING" && answer?.reason === "driver"; // nodes confirm that cancellation again
    if (state === "done" && !hadLeftLine) return booked.answer;
    if (state === "refused" || hadLeftLine) {
      const undone = await submit({ ...cancellationOf(booked.answer, true), pressedMs }).finished;
      if (undone.state === "done") booked = null;
    }
    if (booked === null) return hadLeftLine || isOutdated(problem) ? OUTDATED : null;
    return form.fail(t("site_day.has_both", { name: old.driver_id, point: placeName(booked.answer) }));
  }
  return Object.assign(replace, { isHalfDone: () => ["done", "unconfirmed", "unknown"].includes(booked?.state) });
}

/** Return the part of a window that is still ahead, because nodes refuse a start in the past. */
export const restOf = (window) => ({ ...window, start_ms: Math.max(window.start_ms, Math.round(now())) });

/** Return the fields `start_ms` and `end_ms`, which take local times of a zone. */
export function windowFields(startMs, endMs, zone) {
  const hadBegun = startMs <= now();
  let typedStartMs; // a form checks its fields in order
  function readTime(text, initialMs) {
    if (text === localText(initialMs, zone)) return { value: initialMs }; // an unchanged time keeps its seconds
    const [value] = Number.isNaN(Date.parse(`${text}Z`)) ? [] : timesOf(text, zone);
    return value === undefined ? { flaw: t("site_day.no_time") } : { value };
  }
  function checkStart(text) {
    const result = readTime(text, startMs);
    typedStartMs = result.value;
    const isKept = hadBegun && typedStartMs === startMs;
    return typedStartMs < now() - MINUTE_MS && !isKept ? { flaw: t("site_day.past") } : result;
  }
  function checkEnd(text) {
    const result = readTime(text, endMs);
    return result.value <= Math.max(typedStartMs ?? 0, now()) ? { flaw: t("site_day.backwards") } : result;
  }
  const timeField = (id, label, ms, check) => ({
    id,
    label,
    check,
    type: "datetime-local",
    value: localText(ms, zone),
  });
  return {
    start_ms: timeField("window-start", t("booking.start"), startMs, checkStart),
    end_ms: timeField("window-end", t("site_day.end"), endMs, checkEnd),
  };
}

/** Return the field that chooses a point. Points that work are offered first, after `firstOptions`. */
export function pointField(points, firstOptions = []) {
  const working = points.filter((point) => !pointTrouble(point));
  const optionOf = (point) => [point.id, joinFacts([point.name, pointTrouble(point)])];
  const options = [...working, ...points.filter(pointTrouble)].map(optionOf);
  return { id: "point", label: t("operator.point"), options: [...firstOptions, ...options] };
}

/** Return a reservation's point and time. */
export function describe(reservation, { zone }) {
  const when = capital(windowText(reservation.start_ms, reservation.end_ms, zone));
  return joinFacts([nameOfPoint(reservation.point_id), when]);
}

/** Say what a driver has got, which may be on another day than the page shows. Returns `booking`, which may be null or `OUTDATED`. */
export function announce(booking, { zone }) {
  if (booking === null || booking === OUTDATED) return booking;
  const name = booking.driver_id;
  if (booking.status === "WAITING") toast(t("site_day.queued", { name, position: booking.position }));
  else {
    const when = windowText(booking.start_ms, booking.end_ms, zone);
    toast(t("site_day.booked", { name, point: nameOfPoint(booking.point_id), when }));
  }
  return booking;
}
