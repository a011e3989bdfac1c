// Cancels several reservations and places in line by one request: the question, and the result for each booking.

import { h } from "preact";
import { isUnknowable } from "../api.js";
import { t } from "../i18n.js";
import { isOutdated } from "../if_unchanged.js";
import { explain, explainOutcome } from "../problems.js";
import { cancellationOfSeveral, problemOf } from "../request_kinds.js";
import { placeName, wantedTime, zoneOfBooking } from "../waiting.js";
import { confirm, inform } from "./dialog.js";
import { stack } from "./elements.js";
import { changeNote, changeText, readPresent } from "./present_booking.js";

/** Return a line of a `dayList`. `kind` is `booked`, `waiting`, `refused` or null. */
export const dayLine = (title, text, kind = null) => h("li", { class: kind }, h("strong", {}, title), text);

/** Return a list of days, which scrolls by itself. */
export const dayList = (lines) => h("ul", { class: "day-list", tabindex: 0 }, lines);

/** Show the result of `cancelSeveral`, unless the user has declined. */
export const showResults = (title, lines) => lines && inform(title, dayList(lines));

/**
 * Cancel bookings by `send` of `useRequest`, after a question. Resolves to a line for each result, or to null if the user
 * declines. The question is asked again, with a `note`, for the bookings that have changed.
 *
 * `wording` may have an operator's `question` and `yes`, and the text `gap`, which says that bookings may be missing.
 */
export async function cancelSeveral(chosen, send, wording = {}, note = null) {
  const { question = t("days_off.ask"), yes = t("days_off.yes"), gap = null, isOperators = false } = wording;
  const list = dayList(chosen.map((booking) => dayLine(wantedTime(booking), placeName(booking))));
  if (!(await confirm(question, yes, t("days_off.no"), stack(note, gap && changeNote(gap), list)))) return null;
  const entry = await send(cancellationOfSeveral(chosen, isOperators));
  const results = await Promise.all(chosen.map((booking, at) => resultOf(booking, entry.answer?.items[at], entry)));
  const lines = results.flatMap(({ line }) => line ?? []);
  const changed = results.flatMap(({ present }) => present ?? []);
  const kept = changed.map((booking) => dayLine(wantedTime(booking), t("move.kept"), "refused"));
  const again =
    changed.length > 0 &&
    (await cancelSeveral(changed, send, { ...wording, gap: null }, changeNote(t("changed.some"))));
  return [...lines, ...(again || kept), gap && dayLine("", gap, "refused")];
}

/** Resolve to the `line` for a booking's `item` of the response; for a booking that has changed, to its `present` version. */
async function resultOf(booking, item, entry) {
  const staying = (text) => ({ line: dayLine(wantedTime(booking), text, "refused"), present: null });
  if (item === undefined) return staying(explainOutcome(entry));
  const problem = problemOf(item);
  if (problem === null) return { line: dayLine(wantedTime(booking), t("reservation.CANCELED")), present: null };
  if (problem.isPassing && entry.state !== "done") return staying(explainOutcome(entry));
  const present = isOutdated(problem) && (await readPresent(booking).catch(() => null));
  if (present)
    return present.status === booking.status ? { line: null, present } : staying(changeText(booking, present));
  const why = explain(problem, zoneOfBooking(booking));
  return staying(isUnknowable(problem) ? why : `${t("days_off.kept")} ${why}`);
}
