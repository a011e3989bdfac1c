// The dialog in which an operator moves a reservation to another point.

import { get } from "../../core/api.js";
import { bookedLine } from "../../core/estimate.js";
import { compareTexts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { changeOf } from "../../core/if_unchanged.js";
import { companyOf, points } from "../../core/point_store.js";
import { confirm } from "../../core/ui/dialog.js";
import { askAgain, OUTDATED } from "../../core/ui/present_booking.js";
import { announce, askToSend, describe, pointField, replacing, restOf } from "./booking_requests.js";

const HOUR_MS = 3_600_000;
const CONTRACT_ID = /^C[A-Z2-7]{19}@/; // a partner's driver

/** Return the points to which a reservation can go: those of its site, or else its company's with the same connector. */
export function otherPoints(reservation) {
  const own = points.get(reservation.point_id);
  const mustStay = reservation.trip_id || CONTRACT_ID.test(reservation.driver_id);
  if (own === undefined || mustStay) return [];
  const isOfCompany = ({ node }) => mayManage(node) && companyOf(node) === companyOf(own.node);
  const fits = (point) =>
    own.site_id ? point.site_id === own.site_id : isOfCompany(point) && point.connector === own.connector;
  const others = points.all().filter((point) => point.id !== own.id && fits(point));
  const isElsewhere = (point) => Number(point.node !== own.node);
  return others.sort((a, b) => isElsewhere(a) - isElsewhere(b) || compareTexts(a.name, b.name));
}

/** Show the dialog. A question that is asked again has a `note` on the change, and begins with the point `formerId`. */
export async function relocateReservation(reservation, day, note = null, formerId = null) {
  const offered = otherPoints(reservation);
  const field = { ...pointField(offered), value: offered.find(({ id }) => id === formerId)?.id, disabled: false };
  const own = points.get(reservation.point_id);
  let target = null;
  let startMs = null;
  const replace = replacing(reservation);

  async function move(body, dialog) {
    target = points.get(body.point_id);
    if (!replace.isHalfDone() && !(await acceptsPrice(reservation, target))) return null;
    if (target.node !== own.node) return rebook(dialog);
    const ended = await dialog.send({ kind: "relocate", method: "POST", body, ...changeOf(reservation, "/relocate") });
    return ended === null || ended === OUTDATED ? ended : announce({ ...reservation, point_id: target.id }, day);
  }

  async function rebook(dialog) {
    const { driver_id, end_ms, departure_ms, wanted_wh } = reservation;
    if (!replace.isHalfDone()) startMs = restOf(reservation).start_ms; // only the same request is safe to repeat
    const booking = await replace(
      { point_id: target.id, driver_id, start_ms: startMs, end_ms, departure_ms, wanted_wh },
      dialog,
    );
    field.disabled = replace.isHalfDone();
    dialog.form.redraw();
    return announce(booking, day);
  }

  const hint = note ?? describe(reservation, day);
  const result = await askToSend(t("site_day.relocate"), hint, { point_id: field }, t("site_day.relocate_yes"), move);
  if (result === OUTDATED)
    await askAgain(reservation, (present, why) => relocateReservation(present, day, why, target.id));
}

/** Resolve to whether a reservation may move to a point: its driver pays no more there, or the operator agrees. */
async function acceptsPrice(reservation, target) {
  const { start_ms: startMs, end_ms: endMs } = restOf(reservation);
  const powerW = Math.min(target.max_power_w, points.get(reservation.point_id).max_power_w);
  const charge = {
    driver_id: reservation.driver_id,
    start_ms: startMs,
    duration_s: Math.ceil((endMs - startMs) / 1000),
    energy_wh: reservation.wanted_wh ?? Math.floor((powerW * (endMs - startMs)) / HOUR_MS), // the same at both points
  };
  const [here, there] = await Promise.all(
    [reservation.point_id, target.id].map((id) => get(`/v1/points/${id}/quote`, charge)),
  );
  const isDearer = there.cost_minor > here.cost_minor || there.price_per_kwh_minor > reservation.price_per_kwh_minor;
  if (!isDearer && there.currency === reservation.currency) return true;
  const [price, before] = await Promise.all([there, reservation].map(bookedLine));
  const question = t("site_day.dearer", { point: target.name, name: reservation.driver_id, price, before });
  return confirm(question, t("place.dearer_yes"));
}
