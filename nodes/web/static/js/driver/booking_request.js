// The request of the booking form, and its outcome. A refusal offers the next free window, and the waiting list.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { endText } from "../core/booking_end.js";
import { windowText } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { isUnusable } from "../core/point_facts.js";
import { alternative } from "../core/problems.js";
import { now } from "../core/server_time.js";
import { linkTo, primaryButton } from "../core/ui/elements.js";
import { icon, warningNote } from "../core/ui/icons.js";
import { failureText, Progress, useRequest } from "../core/ui/progress.js";
import { placeName, positionText, WAITABLE } from "../core/waiting.js";
import { zoneOf } from "../core/zones.js";
import { asStored } from "./bookings.js";
import { acceptsAnyPoint, otherPrices } from "./dearer_points.js";
import { explainRefusal, ownObstacle } from "./own_booking.js";
import { failureNote } from "./request_buttons.js";
import { useMovingStart } from "./start_now.js";
import { catchUp, windowOf } from "./window_fields.js";

/** The refusals of the opened point after which another point of its site may serve. */
const POINT_REFUSALS = [...WAITABLE, "point-unavailable", "point-restricted"];

/**
 * Return the `entry` and `isSending` of the form's request, and these functions:
 * - `reserve(more)` requests the draft's window; `more` are further members of the request.
 * - `reserveNextFree()` requests the draft's length from now on, or from when a point becomes free.
 * - `again()` repeats the last press.
 * - `noteEdit()` has to be called when the user changes the draft.
 */
export function useReserving({ point, place, draft, name, needs }) {
  const request = useRequest();
  const lastPress = useRef(null); // null after an edit, and after the user has left: the press then sends nothing more
  useLayoutEffect(() => () => (lastPress.current = null), []);
  const mayMoveStart = useMovingStart(request);
  if (mayMoveStart) catchUp(draft, zoneOf(point));

  function presentWindow() {
    if (mayMoveStart) catchUp(draft, zoneOf(point));
    return windowOf(draft);
  }

  /** Request a reservation with the members `more`. With a window `fromNow`, the draft's window is not among them. */
  async function send(more, fromNow = null) {
    const stated = needs.read();
    if (stated === null || request.isSending || !name.apply()) return;
    const press = { more, fromNow, stated, atMs: Date.now() };
    lastPress.current = press;
    if (place.isAny && !(await needsAnyPoint(press))) return;
    if (lastPress.current === press) await post(press, { ...place.members, ...(!fromNow && presentWindow()), ...more });
  }

  /** Resolve to whether to ask for any point. If a dearer point might be chosen, the opened point is asked first. */
  async function needsAnyPoint(press) {
    if (otherPrices(point).length === 0) return true;
    const window = press.fromNow ?? presentWindow();
    if (!isUnusable(point) && !holdsOtherPoint(window)) {
      const { state, problem } = await post(press, { point_id: point.id, ...window });
      const mayTryOthers = state === "refused" && POINT_REFUSALS.includes(problem.kind);
      if (!mayTryOthers || lastPress.current !== press || ownObstacle(problem, point.id)) return false;
    }
    const onAgreed = () => (press.atMs = Date.now());
    return acceptsAnyPoint(point, draft.startMs, draft.lengthMs, press.stated.wanted_wh, onAgreed);
  }

  /** Whether the driver has another point of the site in a window. Nodes refuse that only if the site is asked. */
  function holdsOtherPoint(window) {
    const overlaps = (item) => item.start_ms < window.end_ms && window.start_ms < item.end_ms;
    return place.held.some((item) => item.status !== "PENDING" && item.point_id !== point.id && overlaps(item));
  }

  async function post(press, members) {
    const body = { driver_id: driver(), ...press.stated, ...members };
    const path = `/v1/reservations${members.site_id ? `?prefer=${point.id}` : ""}`;
    const entry = await request.send({ kind: "reserve", method: "POST", path, body, pressedMs: press.atMs });
    if (entry.state === "done") {
      Object.assign(draft, { startMs: null, isNow: false });
      needs.clear(); // which also draws the form
    }
    return entry;
  }

  return {
    ...request,
    reserve: (more = {}) => draft.startMs !== null && send(more),
    reserveNextFree() {
      const fromNow = windowOf({ startMs: Math.round(now()), lengthMs: draft.lengthMs });
      return send({ duration_s: draft.lengthMs / 1000, wait: true }, fromNow);
    },
    again: () => lastPress.current && send(lastPress.current.more, lastPress.current.fromNow),
    noteEdit() {
      lastPress.current = null;
      if (!request.isSending) request.clear();
    },
  };
}

/** What has become of the request of `useReserving`. The other props are those of a `Refusal`. */
export function BookingOutcome({ point, reserving, ...ways }) {
  const { entry, isSending, again } = reserving;
  if (isSending) return h(Progress, { entry });
  if (entry.state === "refused") return h(Refusal, { point, entry, ...ways });
  return entry.state === "done" ? h(Confirmation, { point, entry }) : failureNote(failureText(entry, again));
}

function Confirmation({ point, entry }) {
  const booking = asStored(entry.answer);
  const ending = endText(booking);
  const text = h("p", {}, ending || confirmationText(booking, point, entry), " ", linkTo("#/mine", t("booking.see")));
  const isLost = ending !== "" && booking.status !== "BOOKED";
  return isLost ? warningNote(text) : h("div", { class: "note good" }, icon("check"), text);
}

function confirmationText(booking, point, { body }) {
  if (booking.status === "WAITING") return `${positionText(booking)} ${t("waiting.hint")}`;
  const when = windowText(booking.start_ms, booking.end_ms, zoneOf(point));
  return body.site_id ? t("booking.given", { name: placeName(booking), when }) : t("booking.done", { when });
}

/**
 * A refusal with the ways on. `takeWindow(window)` reserves the next free window. If the refused window `isChosen` in the
 * form, the driver can wait for it, and the first way gets the focus.
 */
function Refusal({ point, entry, isChosen, waitButton, takeWindow }) {
  const { problem } = entry;
  const ways = useRef(null);
  useLayoutEffect(() => {
    if (isChosen) ways.current.querySelector("button")?.focus();
  }, [entry]);
  const free = alternative(problem);
  const take =
    free && primaryButton(t("booking.take", { when: windowText(...free, zoneOf(point)) }), () => takeWindow(free));
  const mayWait = isChosen && WAITABLE.includes(problem.kind) && !ownObstacle(problem, point.id);
  const content = h("div", { ref: ways }, h("p", {}, explainRefusal(problem, point.id)), take, mayWait && waitButton);
  return warningNote(content, { role: "alert" });
}
