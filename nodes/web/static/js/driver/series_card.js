// A weekly series as one item of the driver's bookings. Nodes don't store a series, so the page recognises it.

import { actionButton, buttonRow, cardBody, h, outcomeArea, setText, smallText } from "../core/dom.js";
import { day, time } from "../core/format.js";
import { t } from "../core/i18n.js";
import { now } from "../core/server_time.js";
import { isAffected } from "./notices.js";
import { cancelSeries } from "./series_dialogs.js";
import { placeName, pointOf, zoneOfBooking } from "./waiting.js";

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

/**
 * Return the card of a series, whose `show(days)` fills it. The card shows the next day, and days with bad news that are
 * near; the user can open the rest. `drawCards(list, bookings)` fills a list with the cards of single bookings.
 */
export function seriesCard(drawCards) {
  let days = [];
  const title = h("h3", {});
  const extent = smallText();
  const nextDays = h("ul", { class: "cards" });
  const furtherDays = h("ul", { class: "cards" });
  const summary = h("summary", {});
  const details = h("details", { ontoggle: () => show(days) }, summary, furtherDays);
  const outcome = outcomeArea();
  const cancel = actionButton(t("series.cancel"), () => cancelSeries(days, outcome));

  function show(bookings) {
    days = bookings;
    const [first] = days;
    const isAtOnePoint = days.every((booking) => booking.point_id === first.point_id);
    const place = isAtOnePoint ? placeName(first) : pointOf(first)?.site_name;
    const lastDay = day(days.at(-1).start_ms, zoneOfBooking(first));
    const waiting = days.filter(({ status }) => status === "WAITING").length;
    setText(title, `${place} · ${hoursOf(first)}`);
    setText(extent, t("series.extent", { day: lastDay, booked: days.length - waiting, waiting }));

    const next = days.filter((booking) => booking === first || needsAttention(booking));
    const further = days.filter((booking) => !next.includes(booking));
    drawCards(nextDays, next);
    drawCards(furtherDays, details.open ? further : []); // each card asks the node for its price
    setText(summary, t("series.further", { count: further.length }));
    details.hidden = further.length === 0;
  }

  const body = cardBody(title, extent, nextDays, details, buttonRow(cancel), outcome);
  return Object.assign(h("li", { class: "card series" }, body), { show });
}

function needsAttention(booking) {
  const hasBadNews = Boolean(booking.replaces) || isAffected(booking);
  return hasBadNews && booking.start_ms < now() + SOON_MS;
}
