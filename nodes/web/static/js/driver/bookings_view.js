// Page with the driver's bookings: running charging sessions, reservations, waiting entries, trips, history.

import { get } from "../core/api.js";
import { onConnection } from "../core/connection.js";
import {
  actionButton,
  buttonRow,
  caption,
  cardBody,
  h,
  keyed,
  linkTo,
  setChildren,
  setLink,
  setProp,
  setText,
  showText,
  smallText,
  softText,
} from "../core/dom.js";
import { bookedLine, showWhenKnown } from "../core/estimate.js";
import { capital, day, energy, joinFacts, moment, money, windowText } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { emptyState, warningNote } from "../core/icons.js";
import { driver, identity, onIdentity, promptForName } from "../core/identity.js";
import { whyOut } from "../core/point_facts.js";
import { companyOf, nameOfPoint, onPoints, points, zoneAt } from "../core/point_store.js";
import { cancellationOf, tripCancellations } from "../core/request_kinds.js";
import { now } from "../core/server_time.js";
import { toast } from "../core/toast.js";
import {
  areBookingsComplete,
  bookings,
  isOver,
  onBookings,
  refreshBookings,
  storeBooking,
  unavailableNodes,
  waitingEntries,
} from "./bookings.js";
import { showMailChoices } from "./mail_choices.js";
import { needsText } from "./needs_fields.js";
import { isAffected } from "./notices.js";
import { moveButton, requestButton } from "./request_buttons.js";
import { groupSeries, seriesCard } from "./series_card.js";
import { cancelDaysDialog } from "./series_dialogs.js";
import { sessionCard } from "./session_card.js";
import { beginning, fillEntry, newEntry, placeName, wantedTime } from "./waiting.js";

const HISTORY_MOST = 40;
const STOP_NOTE_MS = 86_400_000; // later an unconfirmed stop is only marked in the history

/** Show the page; returns a function that ends it. */
export function bookingsView(place) {
  let bills = []; // the driver's latest, without those that were cancelled
  let billsOf = null; // the history that they were read for
  let mayAskName = driver() === "";
  const charging = h("div", { class: "cards" });
  const upcoming = h("ul", { class: "cards" });
  const daysOff = buttonRow(actionButton(t("days_off.title"), cancelDaysDialog));
  const trips = h("ul", { class: "cards" });
  const history = h("ul", { class: "points past-list" });
  const empty = emptyState("bolt", t("mine.empty"), h("a", { class: "button primary", href: "#/" }, t("mine.find")));
  const mail = h("section", { class: "mail" });
  const user = softText();
  const incomplete = h("p", { class: "note bad", role: "status" });
  const stopping = h("p", { class: "note bad", role: "status" });
  const parts = [
    ["charging", charging],
    ["coming", upcoming],
    ["trips", trips],
    ["history", history],
  ].map(([name, list]) =>
    h(
      "section",
      { hidden: true, "aria-labelledby": `mine-${name}` },
      h("h2", { id: `mine-${name}` }, t(`mine.${name}`)),
      list,
    ),
  );
  upcoming.before(daysOff);
  history.before(h("p", {}, linkTo("#/charges", t("mine.all"))));
  setChildren(
    place,
    h(
      "div",
      { class: "page" },
      h("h1", { tabindex: -1 }, t("mine.title")),
      user,
      incomplete,
      stopping,
      empty,
      ...parts,
      mail,
    ),
  );

  function draw() {
    const needsName = identity.isRead && !identity.authentication && driver() === "";
    setText(user, needsName ? t("mine.nobody") : driver() && t("mine.of", { name: driver() }));
    if (needsName && mayAskName) promptForName();
    mayAskName &&= !identity.isRead;
    const away = unavailableNodes();
    showText(incomplete, away.length > 0 && t("mine.missing", { nodes: away.map(companyOf).join(", ") }));
    const reservations = bookings("reservations");
    const sessions = bookings("sessions");
    const unconfirmed = sessions.filter((item) => item.stop_pending && item.ended_ms > now() - STOP_NOTE_MS);
    showText(
      stopping,
      unconfirmed.length > 0 &&
        t("mine.stop_pending", { name: unconfirmed.map(({ point_id: id }) => nameOfPoint(id)).join(", ") }),
    );
    const running = sessions.filter((item) => !isOver(item));
    const ahead = [...reservations, ...waitingEntries()]
      .filter((item) => !isOver(item) && !running.some((each) => each.reservation_id === item.id))
      .sort((a, b) => beginning(a) - beginning(b));
    keyed(
      charging,
      running,
      ({ id }) => id,
      newSessionCard,
      (element, item) =>
        element.card.show(
          item,
          reservations.find(({ id }) => id === item.reservation_id),
        ),
    );
    const outsideTrips = ahead.filter((item) => !item.trip_id);
    drawCards(upcoming, groupSeries(outsideTrips));
    daysOff.hidden = outsideTrips.length < 2;
    keyed(trips, groupTrips(reservations), ({ id }) => id, newTrip, fillTrip);
    const over = [
      ...sessions.filter(isOver),
      ...reservations.filter((item) => isOver(item) && item.status !== "FULFILLED"),
      ...bookings("waiting").filter(({ status }) => status === "EXPIRED"),
    ];
    readBills(over);
    keyed(
      history,
      pastRows(over, bills),
      ({ key }) => key,
      () =>
        h(
          "li",
          {},
          h(
            "a",
            { class: "past row" },
            h("span", { class: "what" }, h("strong", {}), h("small", {})),
            h("span", { class: "when" }, h("b", {}), h("small", {})),
          ),
        ),
      fillPast,
    );
    for (const part of parts) part.hidden = part.lastChild.childElementCount === 0;
    empty.hidden = !areBookingsComplete() || parts.some(({ hidden }) => !hidden);
  }

  async function readBills(over) {
    const wanted = JSON.stringify([driver(), over.map((item) => [item.id, item.witness])]);
    if (wanted === billsOf || driver() === "") return;
    billsOf = wanted;
    const page = await get("/v1/bills", {
      driver_id: driver(),
      current: true,
      time: "ended",
      limit: HISTORY_MOST,
      totals: false,
    }).catch(() => null);
    if (wanted !== billsOf || page === null) return;
    bills = page.items;
    draw();
  }

  function tick() {
    for (const { card } of charging.children) card.tick();
    for (const element of place.querySelectorAll("li.booking, li.stop-line")) element.tick?.();
  }

  const unsubscribes = [
    onBookings(draw),
    onPoints(draw),
    onIdentity(() => {
      bills = [];
      billsOf = null;
      draw();
      refreshBookings();
      showMailChoices(mail);
    }),
    onConnection(({ state }) => state === "live" && refreshBookings()),
  ];
  const timer = setInterval(tick, 1000);
  draw();
  refreshBookings();
  showMailChoices(mail);
  return () => {
    clearInterval(timer);
    for (const end of unsubscribes) end();
  };
}

/** Fill a list with a card for each reservation, waiting entry or series. */
function drawCards(list, items) {
  function newCard(item) {
    if (item.days) return seriesCard(drawCards);
    return item.status === "WAITING" ? newEntry(item) : newReservation(item);
  }
  function fillCard(card, item) {
    if (item.days) card.show(item.days);
    else if (item.status === "WAITING") fillEntry(card, item);
    else fillReservation(card, item);
  }
  keyed(list, items, ({ id }) => id, newCard, fillCard);
}

function newSessionCard(item) {
  const card = sessionCard(item);
  card.element.card = card;
  return card.element;
}

/**
 * Return `{id, stops}` of the trips that have a stop ahead, soonest first. Only the reservations are needed for that, so a
 * stop is listed also while its trip's coordinator is down.
 */
function groupTrips(reservations) {
  const stops = reservations
    .filter((item) => item.trip_id && item.reason !== "relocated")
    .sort((a, b) => a.start_ms - b.start_ms);
  const ids = new Set(stops.filter((stop) => !isOver(stop)).map((stop) => stop.trip_id));
  return [...ids].map((id) => ({ id, stops: stops.filter((stop) => stop.trip_id === id) }));
}

function newReservation(item) {
  const { warning, start, move, cancel, show } = controls(item);
  const element = h(
    "li",
    { class: "card booking" },
    cardBody(
      h("h3", {}, h("a", {})),
      smallText(),
      h("p", { class: "window-text" }),
      smallText(),
      Boolean(item.entry_id) && h("p", { class: "note good" }, t(item.replaces ? "mine.moved" : "waiting.booked")),
      warning,
      buttonRow(start.button, move, cancel.button),
      start.outcome,
      cancel.outcome,
    ),
  );
  return Object.assign(element, { show });
}

/**
 * Return the buttons that start, move and cancel a reservation, and the warning that its point is out of service. `show(item)`
 * shows those that apply now.
 */
function controls(held) {
  const { id, point_id: pointId } = held;
  const move = moveButton("mine.move", () => held);
  const nameOf = () => nameOfPoint(pointId);
  const start = requestButton(
    t("mine.start"),
    () => ({
      kind: "start",
      method: "POST",
      path: `/v1/reservations/${id}/start`,
      body: { driver_id: driver() },
    }),
    (answer) => {
      storeBooking("sessions", answer);
      toast(t("mine.started", { name: nameOf() }));
      refreshBookings();
    },
    { className: "primary", symbol: "plug" },
  );
  const cancel = requestButton(
    t("mine.cancel"),
    (seen = held) => cancellationOf(seen),
    (answer) => {
      storeBooking("reservations", answer);
      toast(t("mine.canceled", { name: nameOfPoint(answer.point_id) }));
    },
    {
      question: (seen = held) => [
        t("mine.cancel_ask", {
          name: nameOfPoint(seen.point_id),
          when: windowText(seen.start_ms, seen.end_ms, zoneAt(seen.point_id)),
        }),
        t("mine.cancel_yes"),
        t("mine.cancel_no"),
      ],
    },
  );
  const why = h("strong", {});
  const warning = warningNote(
    h(
      "div",
      {},
      h("p", {}, why, " ", t(held.is_any_point ? "mine.will_move" : "mine.out_of_service")),
      h("a", { class: "button", href: `#/point/${pointId}` }, t("mine.others")),
    ),
    { role: "status", hidden: true },
  );
  return {
    warning,
    start,
    move,
    cancel,
    show(item) {
      held = item;
      move.hidden = item.status !== "RESERVED" || isAffected(item);
      warning.hidden = !isAffected(item);
      if (!warning.hidden) setText(why, whyOut(points.get(pointId) ?? { status: item.point_status }));
      start.button.hidden = !isOpen(item);
      cancel.button.hidden = item.status !== "RESERVED" || (item.cancel_until_ms ?? Infinity) < now();
    },
  };
}

/** Return from when on a reservation can be used. */
const opensMs = (item) => item.start_ms - (points.get(item.point_id)?.terms.early_start_s ?? 0) * 1000;

const isOpen = (item) => item.status === "RESERVED" && opensMs(item) <= now() && !isAffected(item);

/** Return when a reservation that is ahead can be used. */
function hint(item) {
  const until = (ms) => moment(ms, zoneAt(item.point_id));
  if (item.status === "PENDING") return t("mine.pending");
  if (isAffected(item)) return "";
  if (!isOpen(item)) return t("mine.opens", { when: until(opensMs(item)) });
  return Number.isFinite(item.no_show_ms) ? t("mine.open_until", { when: until(item.no_show_ms) }) : t("mine.open");
}

function fillReservation(element, item) {
  const body = element.firstChild;
  const [title, terms, window, line] = body.children;
  setLink(title.firstChild, `#/point/${item.point_id}`, nameOfPoint(item.point_id));
  showWhenKnown(
    terms,
    item.id,
    "",
    bookedLine(item).then((price) =>
      joinFacts([points.get(item.point_id)?.location.address, price, needsText(item, zoneAt(item.point_id))]),
    ),
  );
  setText(window, capital(windowText(item.start_ms, item.end_ms, zoneAt(item.point_id))));
  element.tick = () => {
    setText(line, hint(item));
    element.show(item);
  };
  element.tick();
}

function newTrip() {
  const cancel = requestButton(
    t("trip.cancel"),
    () => tripCancellations(element.trip),
    () => {
      refreshBookings();
      toast(t("trip.canceled"));
    },
    { question: () => [t("trip.cancel_ask"), t("trip.cancel"), t("trip.cancel_no")] },
  );
  const element = h(
    "li",
    { class: "card trip" },
    cardBody(h("h3", {}), h("ol", { class: "stop-lines" }), buttonRow(cancel.button), cancel.outcome),
  );
  return element;
}

function fillTrip(element, trip) {
  element.trip = trip;
  const [title, list] = element.firstChild.children;
  const [first] = trip.stops;
  setText(
    title,
    trip.stops.every(({ status }) => status === "PENDING")
      ? t("trip.pending")
      : t("trip.of", { n: trip.stops.length, day: day(first.start_ms, zoneAt(first.point_id)) }),
  );
  keyed(
    list,
    trip.stops,
    ({ id }) => id,
    (stop) => {
      const { warning, start, move, cancel, show } = controls(stop);
      const line = h(
        "li",
        { class: "stop-line" },
        h("span", { class: "what" }, h("a", { href: `#/point/${stop.point_id}` }), caption()),
        smallText(),
        warning,
        h("span", { class: "buttons" }, start.button, move, cancel.button),
        start.outcome,
        cancel.outcome,
      );
      return Object.assign(line, { show });
    },
    (line, stop) => {
      setText(line.firstChild.firstChild, nameOfPoint(stop.point_id));
      showWhenKnown(
        line.firstChild.lastChild,
        stop.id,
        "",
        bookedLine(stop).then((price) =>
          joinFacts([
            capital(windowText(stop.start_ms, stop.end_ms, zoneAt(stop.point_id))),
            points.get(stop.point_id)?.location.address,
            price,
            stop.status !== "RESERVED" && t(`reservation.${stop.status}`),
          ]),
        ),
      );
      line.tick = () => {
        line.children[1].hidden = stop.status !== "RESERVED";
        setText(line.children[1], hint(stop));
        line.show(stop);
      };
      line.tick();
    },
  );
}

/** Return the history: bookings that are over with their bills, and bills for which there is no booking. */
function pastRows(over, bills) {
  const bookingOf = (bill) => bill.session_id ?? bill.reservation_id ?? bill.id;
  const rows = new Map(over.map((item) => [item.id, { key: item.id, item, bill: null }]));
  for (const bill of bills)
    rows.set(bookingOf(bill), { key: bookingOf(bill), item: bill, ...rows.get(bookingOf(bill)), bill });
  const atMs = ({ item }) => item.started_ms ?? beginning(item);
  return [...rows.values()].sort((a, b) => atMs(b) - atMs(a)).slice(0, HISTORY_MOST);
}

function fillPast({ firstChild: link }, { item, bill }) {
  const [what, when] = link.children;
  if (item.status === "EXPIRED") {
    setText(what.firstChild, placeName(item));
    setText(what.lastChild, wantedTime(item));
    setText(when.firstChild, t("waiting.expired"));
    setText(when.lastChild, t("waiting.none_free"));
    return;
  }
  const isCharge = "started_ms" in item;
  const hasReceipt = bill !== null || (isCharge && item.status !== "INVALID");
  setProp(link, "href", hasReceipt ? `#/receipt/${(bill ?? item).id}` : null);
  const startMs = isCharge ? item.started_ms : item.start_ms;
  const endMs = isCharge ? (item.ended_ms ?? startMs) : item.end_ms;
  setText(what.firstChild, nameOfPoint(item.point_id));
  setText(
    what.lastChild,
    joinFacts([
      item.stop_pending && t("charge.stop_pending"),
      isCharge && item.reason === "station" && item.station_id === null && t("charge.not_begun"),
      capital(windowText(startMs, endMs, zoneAt(item.point_id))),
    ]),
  );
  const status = tOrNull(`reservation.${item.status}`) ?? item.status;
  if (hasReceipt) {
    setText(when.firstChild, money(bill?.incl_minor ?? item.cost_minor, item.currency));
    setChildren(
      when.lastChild,
      isCharge ? energy((bill ?? item).energy_wh) : status,
      bill !== null && [" · ", h("u", {}, t("receipt.title"))],
    );
  } else {
    setText(when.firstChild, isCharge ? money(item.cost_minor, item.currency) : status);
    setText(when.lastChild, isCharge ? t("charge.invalid") : (tOrNull(`mine.reason.${item.reason}`) ?? ""));
  }
}
