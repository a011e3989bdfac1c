// A weekly series as one item of the driver's bookings. Nodes don't store a series, so the page recognises it.

import { h } from "preact";
import { useState } from "preact/hooks";
import { day, time } from "../core/format.js";
import { t } from "../core/i18n.js";
import { now } from "../core/server_time.js";
import { cancelSeveral, showResults } from "../core/ui/cancel_several.js";
import { actionButton, buttonRow, cardBody, outcomeArea, smallText } from "../core/ui/elements.js";
import { Progress, useRequest } from "../core/ui/progress.js";
import { placeName, pointOf, zoneOfBooking } from "../core/waiting.js";
import { bookingCard } from "./booking_cards.js";
import { isAffected } from "./notices.js";

const SERIES_DAYS_MIN = 3; // two bookings at the same hours are often a coincidence
const SOON_MS = 3 * 86_400_000;

/**
 * Return reservations and entries in their order, with each series replaced by `{id, days}`. A series is the bookings at
 * one site, or at one point without a site, that have the same local start and end.
 */
export function groupSeries(bookings) {
  const groups = new Map();
  for (const booking of bookings) {
    const key = seriesKey(booking);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(booking);
  }
  return bookings.flatMap((booking) => {
    const id = seriesKey(booking);
    const days = groups.get(id);
    if (days.length < SERIES_DAYS_MIN) return [booking];
    return booking === days[0] ? [{ id, days }] : [];
  });
}

function seriesKey(booking) {
  if (booking.start_ms === null) return booking.id;
  const place = booking.site_id ?? pointOf(booking)?.site_id ?? booking.point_id;
  return `${place} ${hoursOf(booking)}`;
}

function hoursOf(booking) {
  const zone = zoneOfBooking(booking);
  return `${time(booking.start_ms, zone)} – ${time(booking.end_ms, zone)}`;
}

/** The card of a series. It shows the next day, and days with bad news that are near; the user can open the rest. */
export function SeriesCard({ days }) {
  const { entry, isSending, send } = useRequest();
  const [first] = days;
  const isAtOnePoint = days.every((booking) => booking.point_id === first.point_id);
  const place = isAtOnePoint ? placeName(first) : pointOf(first)?.site_name;
  const lastDay = day(days.at(-1).start_ms, zoneOfBooking(first));
  const waiting = days.filter(({ status }) => status === "WAITING").length;
  const next = days.filter((booking) => booking === first || needsAttention(booking));
  const further = days.filter((booking) => !next.includes(booking));
  const cancel = async () => showResults(t("series.cancel"), await cancelSeveral(days, send));
  const content = cardBody(
    h("h3", {}, `${place} · ${hoursOf(first)}`),
    smallText(t("series.extent", { day: lastDay, booked: days.length - waiting, waiting })),
    h("ul", { class: "cards" }, next.map(bookingCard)),
    further.length > 0 && h(FurtherDays, { days: further }),
    buttonRow(actionButton(t("series.cancel"), cancel)),
    outcomeArea(isSending && h(Progress, { entry })),
  );
  return h("li", { class: "card series" }, content);
}

/** The cards are drawn only while they can be seen, because each asks the node for its price. */
function FurtherDays({ days }) {
  const [isOpen, setOpen] = useState(false);
  return h(
    "details",
    { onToggle: ({ target }) => setOpen(target.open) },
    h("summary", {}, t("series.further", { count: days.length })),
    h("ul", { class: "cards" }, isOpen && days.map(bookingCard)),
  );
}

function needsAttention(booking) {
  const hasBadNews = Boolean(booking.replaces) || isAffected(booking);
  return hasBadNews && booking.start_ms < now() + SOON_MS;
}
