// Dialogs in which an operator takes a waiting entry out of the line, or gives it another time.

import { get } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { isOutdated } from "../../core/if_unchanged.js";
import { points } from "../../core/point_store.js";
import { cancellationOf } from "../../core/request_kinds.js";
import { now } from "../../core/server_time.js";
import { confirm } from "../../core/ui/dialog.js";
import { askAgain, OUTDATED } from "../../core/ui/present_booking.js";
import { announce, askToSend, bookingOf, cancelBooking, replacing, restOf, windowFields } from "./booking_requests.js";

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
  const replace = replacing(entry);
  let left = null; // the entry of the request that leaves the line first

  async function move(window, dialog) {
    const isInLine = left?.state !== "done";
    if (isInLine && window.start_ms === entry.start_ms && window.end_ms === entry.end_ms) return entry;
    const wish = { ...place, ...restOf(window), driver_id: name, wanted_wh: entry.wanted_wh, wait: true };
    const isBeside = entry.start_ms !== null && !overlap(entry, window);
    if (replace.isHalfDone() || (left === null && isBeside)) return announce(await replace(wish, dialog), day);
    // A driver can't wait twice for the same time, so an entry that overlaps the new time has to end first.
    if (isInLine) {
      const why = await obstacle(entry, window, day);
      if (why !== "") return dialog.form.fail(why);
      left = await dialog.request.send(cancellationOf(entry, true));
      if (isOutdated(left.problem) || left.answer?.reason === "driver") return OUTDATED;
      if (left.state !== "done") return null;
    }
    return (
      announce(await dialog.send(bookingOf(wish)), day) ?? dialog.form.fail(t("site_day.requeue_failed", { name }))
    );
  }

  const fields = windowFields(startMs, endMs, day.zone);
  const result = await askToSend(t("move.title"), t("site_day.requeue", { name }), fields, t("save"), move);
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
