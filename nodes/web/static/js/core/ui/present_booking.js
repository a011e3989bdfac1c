// Shows a booking as it is now, after a change was refused because the user had seen an earlier version.

import { h } from "preact";
import { get } from "../api.js";
import { capital, joinFacts, windowText } from "../format.js";
import { t, tOrNull } from "../i18n.js";
import { pathOf } from "../if_unchanged.js";
import { nameOfPoint, zoneAt } from "../point_store.js";
import { toastError } from "../problems.js";
import { inform } from "./dialog.js";
import { warningNote } from "./icons.js";

/** The result of a form whose request was refused because the booking has changed. */
export const OUTDATED = Symbol("outdated");

/** Resolve to a booking's present version; for a reservation that has moved to another point, to its replacement. */
export async function readPresent(seen) {
  const present = await get(pathOf(seen));
  if (present.reason !== "relocated") return present;
  const { items } = await get("/v1/reservations", { driver_id: seen.driver_id, active: true, limit: 500 });
  return items.find(({ replaces }) => replaces === seen.id) ?? present;
}

/** Return a sentence that says what has become of the booking `seen`. */
export function changeText(seen, present) {
  if (present.reason === "relocated") return t("problem.moved-meanwhile");
  if (seen.status === "WAITING") return t(present.status === "BOOKED" ? "changed.booked" : "changed.left");
  const now = joinFacts([
    nameOfPoint(present.point_id),
    capital(windowText(present.start_ms, present.end_ms, zoneAt(present.point_id))),
    present.status !== seen.status && tOrNull(`reservation.${present.status}`),
  ]);
  return t(present.id === seen.id ? "changed.now" : "changed.moved", { now });
}

/** Return the warning with which a question is asked again. */
export const changeNote = (text) => warningNote(h("p", {}, text), { role: "alert" });

/**
 * Read the booking `seen` again, and resolve to `ask(present, note)`, where `note` is an element that shows the change.
 * Without `ask`, or if the booking has another status, the user is only told, and the result is null.
 */
export async function askAgain(seen, ask) {
  const present = await readPresent(seen).catch(toastError);
  if (!present) return null;
  const text = changeText(seen, present);
  if (ask && present.status === seen.status) return ask(present, changeNote(text));
  await inform(text);
  return null;
}
