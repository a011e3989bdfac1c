// Texts for errors of the API.

import { Problem, silenceOf } from "./api.js";
import { endText } from "./booking_end.js";
import { duration, joinWords, moment, windowText } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { foundEffects, hasTakenEffect } from "./outbox.js";
import { zoneAt } from "./point_store.js";
import { kindOf, placeOf, subjectOf } from "./request_kinds.js";
import { toast } from "./toast.js";

/**
 * Return an error as a sentence in the page's language; of an unknown problem type, the node's own text. `zone`: the time
 * zone of the point that it concerns. `isChoosing`: the user is choosing a point, and may be advised to take another.
 */
export function explain(error, zone, isChoosing = false) {
  if (!(error instanceof Problem)) return t("problem.unreachable");
  const { body, kind } = error;
  const isForOperator = location.hash.startsWith("#/operator");
  if (kind === "owner-unreachable") {
    if (body.node && isForOperator)
      return t("absent.try_later", { why: missingText([{ node: body.node, reason: silenceOf(body) }]) });
    if (!isChoosing) return t("problem.no_answer"); // the type's own text advises another point
  }
  const at =
    body.start_from_ms ??
    body.cancel_until_ms ??
    body.move_until_ms ??
    body.latest_start_ms ??
    body.free_from_ms ??
    null;
  const values = {
    when: at === null ? "?" : moment(at, zone),
    span: duration(1000 * (body.min_window_s ?? body.max_window_s ?? body.max_reserved_s ?? 0)),
    most: body.max_reservations,
    taken: "taken_start_ms" in body ? windowText(body.taken_start_ms, body.taken_end_ms, zone) : "?",
    nodes: Array.isArray(body.nodes) ? body.nodes.join(", ") : "?",
    detail: Array.isArray(body.errors) ? `: ${body.errors.map(({ field }) => field).join(", ")}` : "",
  };
  const aboutDriver = isForOperator ? tOrNull(`about_driver.${kind}`, values) : null; // the type's own text says "you"
  const text = aboutDriver ?? tOrNull(`problem.${kind}`, values) ?? error.message;
  const { no_show_ms: noShowMs } = body;
  return Number.isFinite(noShowMs) ? `${text} ${t("problem.unless_used", { when: moment(noShowMs, zone) })}` : text;
}

/** Return the latest error of a request of the outbox as a sentence. */
export const explainProblem = (entry) => explain(entry.problem, zoneAt(placeOf(entry)), kindOf(entry).choosesPoint);

/** Return the outcome of a request of the outbox that is done. */
export function explainDone(entry) {
  const { kind, answer } = entry;
  if (kind === "cancel_trip") return t(answer.status === "CANCELED" ? "trip.canceled" : "trip.cancel_later");
  if (answer?.status === "WAITING") return t("outbox.in_line");
  return (kindOf(entry).readAgain && endText(answer)) || t("outbox.done");
}

/** Return why a request of the outbox isn't done: it was refused, or it was stopped without a response. */
export function explainFailure(entry) {
  if (entry.state === "refused") return explainProblem(entry);
  if (entry.state === "unconfirmed") return explainUnconfirmed(entry);
  const effect = tOrNull(`outbox.unsent.${entry.kind}`) ?? t("outbox.unsent");
  return joinWords([entry.problem && explainProblem(entry), effect]);
}

/** Return what is known about the outcome of a request without a response. */
export function explainUnconfirmed(request) {
  const subject = subjectOf(request);
  if (!foundEffects.has(request.key)) return t(`outbox.maybe.${subject}`);
  if (!hasTakenEffect(request)) return t(`outbox.none.${subject}`);
  return t(subject === "charge" ? "outbox.found.charge" : "outbox.found.change");
}

/**
 * Return the next free window in a refusal as `[startMs, endMs]`, or null.
 * @returns {[number, number] | null}
 */
export function alternative(error) {
  const { next_free_start_ms: start, next_free_end_ms: end } = error instanceof Problem ? error.body : {};
  return Number.isFinite(start) && Number.isFinite(end) ? [start, end] : null;
}

/** Return why nodes `{node, reason}` are missing, such as "hill is shut down". */
export function missingText(missing) {
  const reasons = [...new Set(missing.map(({ reason }) => reason))];
  function clauseOf(reason) {
    const nodes = missing.filter((entry) => entry.reason === reason).map(({ node }) => node);
    return t(`absent.${reason}`, { n: nodes.length, nodes: nodes.join(", ") });
  }
  return reasons.map(clauseOf).join("; ");
}

/** Return that these nodes don't respond. */
export const silenceText = (nodes) => missingText(nodes.map((node) => ({ node, reason: "no_response" })));

/** Return the error of a request that can't do without these missing nodes. */
export const missingError = (missing) =>
  new Problem(503, { type: "nodes-missing", detail: t("absent.try_later", { why: missingText(missing) }) }, null);

/** Show an error as a notification. */
export const toastError = (error) => toast(explain(error), "bad");
