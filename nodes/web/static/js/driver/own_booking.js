// Refusals that the driver's own reservation causes. A refusal never says whose reservation is in the way.

import { isOver } from "../core/booking_end.js";
import { windowText } from "../core/format.js";
import { t } from "../core/i18n.js";
import { zoneAt } from "../core/point_store.js";
import { explain } from "../core/problems.js";
import { bookings } from "./bookings.js";

/** Return the driver's reservation that has caused a refusal at a point, or undefined. */
export const ownObstacle = ({ body }, pointId) =>
  bookings("reservations").find(
    (item) => !isOver(item) && item.point_id === pointId && item.end_ms === (body.taken_end_ms ?? body.free_from_ms),
  );

/** Return a refusal at a point as a sentence. */
export function explainRefusal(problem, pointId) {
  const own = ownObstacle(problem, pointId);
  const zone = zoneAt(pointId);
  return own ? t("booking.own", { when: windowText(own.start_ms, own.end_ms, zone) }) : explain(problem, zone, true);
}
