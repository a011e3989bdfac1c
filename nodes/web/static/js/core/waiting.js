// Places in line beside reservations: who may wait, and the place and the time of either.

import { capital, duration, moment, windowText } from "./format.js";
import { t } from "./i18n.js";
import { mayManage } from "./identity.js";
import { nameOfPoint, points } from "./point_store.js";
import { zoneOf } from "./zones.js";

/** The refusals after which a driver can wait. */
export const WAITABLE = ["site-full", "window-taken", "others-waiting"];

/** Whether the driver may ask for any point, wait and repeat. A partner's driver can only reserve a named point. */
export const isAtHome = (point) => mayManage(point.node);

/** Return the point of a reservation or entry; for a site's entry, one of its points. Drivers can't read sites. */
export const pointOf = (item) =>
  item.point_id ? points.get(item.point_id) : points.all().find((point) => point.site_id === item.site_id);

/** Return when a reservation or entry begins; for an entry without a start, when it was made. */
export const beginning = (item) => item.start_ms ?? item.created_ms;

/** Return the time zone of a reservation or entry. */
export const zoneOfBooking = (item) => zoneOf(pointOf(item));

/** Return the name of a reservation's point, or of what an entry waits for. */
export const placeName = (item) =>
  item.point_id ? nameOfPoint(item.point_id) : t("place.any", { site: pointOf(item)?.site_name ?? item.site_id });

/** Return the window of a reservation or entry; of an entry without a start, its length. */
export const wantedTime = (item) =>
  item.start_ms === null
    ? duration(item.duration_s * 1000)
    : capital(windowText(item.start_ms, item.end_ms, zoneOfBooking(item)));

/** Return an entry's position, and until when it waits. */
export const positionText = (entry) =>
  t("waiting.position", { position: entry.position, when: moment(entry.wait_until_ms, zoneOfBooking(entry)) });
