// Dialogs in which an operator takes a waiting entry out of the line, or gives it another time.

import { get } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { callIfUnchanged, isOutdated, pathOf } from "../../core/if_unchanged.js";
import { points } from "../../core/point_store.js";
import { toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { confirm } from "../../core/ui/dialog.js";
import { askAgain, OUTDATED, readPresent } from "../../core/ui/present_booking.js";
import { announce, askToSend, bookingOf, cancelBooking, restOf, takeBack, windowFields } from "./booking_requests.js";

/** Take a waiting entry out of the line, after a question. */
export async function removeEntry(entry) {
  if (await confirm(t("site_day.remove_ask", { name: entry.driver_id }), t("site_day.remove")))
    await cancelBooking(entry, removeEntry);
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

  async function replace(window, { form, send }) {
    const isUnchanged = window.start_ms === entry.start_ms && window.end_ms === entry.end_ms;
    if (isUnchanged && isInLine) return entry;
    const pressedMs = Date.now();
    // Nodes confirm the cancellation of a cancelled entry, so only a read shows that the driver has left the line.
    if (isInLine && (await readPresent(entry)).status !== "WAITING") return OUTDATED;
    // A driver can't wait twice for the same time, so an entry that overlaps the new time has to end first.
    if (isInLine && (entry.start_ms === null || overlap(entry, window))) {
      const why = await obstacle(entry, window, day);
      if (why !== "") return form.fail(why);
      await leaveLine();
    }
    const body = { ...place, ...restOf(window), driver_id: name, wanted_wh: entry.wanted_wh, wait: true };
    const booking = await send(bookingOf(body));
    try {
      if (booking !== null && isInLine) await leaveLine();
    } catch (failure) {
      if (isOutdated(failure) && (await takeBack(booking, pressedMs))) return OUTDATED;
      toastError(failure);
    }
    if (booking === null && !isInLine) return form.fail(t("site_day.requeue_failed", { name }));
    return announce(booking, day);
  }

  const fields = windowFields(startMs, endMs, day.zone);
  const result = await askToSend(t("move.title"), t("site_day.requeue", { name }), fields, t("save"), replace);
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
