// Page with the driver's bookings: running charging sessions, reservations, waiting entries, trips, history.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { isOver } from "../core/booking_end.js";
import { t } from "../core/i18n.js";
import { driver, identity, promptForName } from "../core/identity.js";
import { companyOf, nameOfPoint } from "../core/point_store.js";
import { now } from "../core/server_time.js";
import { actionButton, buttonLink, buttonRow, linkTo, softText } from "../core/ui/elements.js";
import { useGet, useOnChange, useRead } from "../core/ui/hooks.js";
import { emptyState } from "../core/ui/icons.js";
import { beginning } from "../core/waiting.js";
import { bookingCard, groupTrips, TripCard } from "./booking_cards.js";
import { areBookingsComplete, bookings, refreshBookings, unavailableNodes, waitingEntries } from "./bookings.js";
import { PastRow, useHistory } from "./history.js";
import { MailChoices } from "./mail_choices.js";
import { groupSeries, SeriesCard } from "./series_card.js";
import { askForDaysOff } from "./series_dialogs.js";
import { SessionCard } from "./session_card.js";

const TRIPS_MAX = 100;
const STOP_NOTE_MS = 86_400_000; // later an unconfirmed stop is only marked in the history

export function BookingsPage() {
  useRead(["bookings", driver()], refreshBookings, null); // the page needs the past bookings, too
  const needsName = identity.isRead && !identity.authentication && driver() === "";
  useLayoutEffect(() => {
    if (needsName) promptForName();
  }, [identity.isRead]);

  const sections = [chargingSection(), upcomingSection(), tripsSection(useTrips()), historySection(useHistory())];
  const isEmpty = areBookingsComplete() && !sections.some(Boolean);
  return h(
    "div",
    { class: "page" },
    h("h1", { tabindex: -1 }, t("mine.title")),
    softText(needsName ? t("mine.nobody") : driver() && t("mine.of", { name: driver() })),
    warning("mine.missing", "nodes", unavailableNodes().map(companyOf)),
    warning("mine.stop_pending", "name", pointsWithUnconfirmedStop()),
    isEmpty && emptyState("bolt", t("mine.empty"), buttonLink("#/", t("mine.find"), "primary")),
    sections,
    h(MailChoices),
  );
}

/** Return the warning `key`, whose `placeholder` lists names. Without names it is hidden. */
function warning(key, placeholder, names) {
  const text = names.length > 0 && t(key, { [placeholder]: names.join(", ") });
  return h("p", { class: "note bad", role: "status", hidden: !text }, text);
}

function pointsWithUnconfirmedStop() {
  const sessions = bookings("sessions").filter((item) => item.stop_pending && item.ended_ms > now() - STOP_NOTE_MS);
  return sessions.map((session) => nameOfPoint(session.point_id));
}

function section(name, ...content) {
  const id = `mine-${name}`;
  return h("section", { key: name, "aria-labelledby": id }, h("h2", { id }, t(`mine.${name}`)), content);
}

const runningSessions = () => bookings("sessions").filter((session) => !isOver(session));

function chargingSection() {
  const cards = runningSessions().map((session) => h(SessionCard, { key: session.id, session }));
  return cards.length > 0 && section("charging", h("div", { class: "cards" }, cards));
}

function upcomingSection() {
  const usedIds = runningSessions().map((session) => session.reservation_id);
  const upcoming = [...bookings("reservations"), ...waitingEntries()]
    .filter((item) => !isOver(item) && !item.trip_id && !usedIds.includes(item.id))
    .sort((a, b) => beginning(a) - beginning(b));
  const card = (item) => (item.days ? h(SeriesCard, { key: item.id, days: item.days }) : bookingCard(item));
  const daysOff = upcoming.length > 1 && buttonRow(actionButton(t("days_off.title"), askForDaysOff));
  return (
    upcoming.length > 0 && section("coming", daysOff, h("ul", { class: "cards" }, groupSeries(upcoming).map(card)))
  );
}

/** As `useGet`, for the driver's trips. They are read again when one of their stops changes, and only then needed. */
function useTrips() {
  const stops = bookings("reservations").filter((item) => item.trip_id);
  const mayHaveTrips = stops.length > 0 || unavailableNodes().length > 0;
  const trips = useGet(mayHaveTrips && "/v1/trips", { driver_id: driver(), limit: TRIPS_MAX });
  useOnChange(stops.map(({ id, version }) => `${id} ${version}`).join(), trips.refresh);
  return trips;
}

function tripsSection({ data, state }) {
  const card = (trip) => h(TripCard, { key: trip.id, trip, isAsked: state !== "loading" });
  const cards = groupTrips(bookings("reservations"), data?.items ?? []).map(card);
  return cards.length > 0 && section("trips", h("ul", { class: "cards" }, cards));
}

function historySection(history) {
  const rows = history.map((row) => h(PastRow, row));
  const allCharges = h("p", {}, linkTo("#/charges", t("mine.all")));
  return rows.length > 0 && section("history", allCharges, h("ul", { class: "points past-list" }, rows));
}
