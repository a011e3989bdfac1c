// Any point of a site, and the waiting list: the choice in the booking form, and the driver's entries.

import { buttonRow, cardBody, h, labelled, setOptions, setText, smallText, stack } from "../core/dom.js";
import { capital, duration, moment, windowText } from "../core/format.js";
import { t } from "../core/i18n.js";
import { mayManage } from "../core/identity.js";
import { nameOfPoint, points } from "../core/point_store.js";
import { connectorName } from "../core/point_text.js";
import { cancellationOf } from "../core/request_kinds.js";
import { toast } from "../core/toast.js";
import { zoneOf } from "../core/zones.js";
import { refreshBookings } from "./bookings.js";
import { requestButton } from "./request_buttons.js";

/** The refusals after which a driver can wait. */
export const WAITABLE = ["site-full", "window-taken", "others-waiting"];

/** Whether the driver may ask for any point, wait and repeat. A partner's driver can only reserve a named point. */
export const isAtHome = (point) => mayManage(point.node);

/**
 * Return `{element, isAny, includes, members, show}`: the choice between any point of a site and this one, which is kept in
 * `choice.isAny`. `members()` returns the place as a request names it. Any point has this one's connector, so that the car fits.
 */
export function placeChoice(point, choice, onChange) {
  function onchange() {
    choice.isAny = select.value === "site";
    onChange();
  }
  const select = setOptions(h("select", { id: "place", onchange }), [
    ["site", t("place.any", { site: point.site_name })],
    ["point", t("place.only", { name: point.name })],
  ]);
  const hint = smallText(t("place.hint", { connector: connectorName(point) }));
  const element = stack(labelled(t("place.label"), select), hint);
  const isOffered = () => Boolean(point.site_id) && isAtHome(point);
  const isAny = () => isOffered() && choice.isAny;
  return {
    element,
    isAny,
    includes: (id) => (isAny() ? points.get(id)?.site_id === point.site_id : id === point.id),
    members: () => (isAny() ? { site_id: point.site_id, connector: point.connector } : { point_id: point.id }),
    show() {
      select.value = choice.isAny ? "site" : "point";
      element.hidden = !isOffered();
      hint.hidden = !isAny();
    },
  };
}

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

/** Return the card of an entry, for `fillEntry`. */
export function newEntry(entry) {
  const leave = requestButton(
    t("waiting.leave"),
    () => cancellationOf(entry),
    () => {
      toast(t("waiting.left"));
      refreshBookings();
    },
    { question: () => [t("waiting.leave_ask"), t("waiting.leave"), t("waiting.stay")] },
  );
  const lines = [h("h3", {}), h("p", { class: "window-text" }), h("p", { role: "status" })];
  return h(
    "li",
    { class: "card entry" },
    cardBody(
      lines,
      Boolean(entry.replaces) && h("p", { class: "note bad" }, t("waiting.point_failed")),
      smallText(t("waiting.hint")),
      buttonRow(leave.button),
      leave.outcome,
    ),
  );
}

/** Show an entry in its card. */
export function fillEntry(card, entry) {
  const [title, window, position] = card.firstChild.children;
  setText(title, placeName(entry));
  setText(window, wantedTime(entry));
  setText(position, positionText(entry));
}
