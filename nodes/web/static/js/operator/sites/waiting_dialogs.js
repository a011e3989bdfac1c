// Dialogs in which an operator takes a waiting entry out of the line, or gives it another time.

import { t } from "../../core/i18n.js";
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

  async function move(window, dialog) {
    if (window.start_ms === entry.start_ms && window.end_ms === entry.end_ms) return entry;
    const wish = { ...place, ...restOf(window), driver_id: name, wanted_wh: entry.wanted_wh, wait: true };
    const overlaps = startMs < window.end_ms && window.start_ms < endMs;
    if (replace.isHalfDone() || !overlaps) return announce(await replace(wish, dialog), day);
    // A driver can't wait twice for the same time, so the node exchanges the two in one step.
    const booking = bookingOf(wish);
    return announce(await dialog.send({ ...booking, path: `${booking.path}&instead_of=${entry.id}` }), day);
  }

  const fields = windowFields(startMs, endMs, day.zone);
  const result = await askToSend(t("move.title"), t("site_day.requeue", { name }), fields, t("save"), move);
  if (result === OUTDATED) await askAgain(entry, (present) => moveEntry(present, day));
}
