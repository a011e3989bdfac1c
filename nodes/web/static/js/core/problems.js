// Texts for errors of the API.

import { isUnknowable, Problem, silenceOf } from "./api.js";
import { endText, isOver } from "./booking_end.js";
import { duration, joinWords, moment, windowText } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { nameOfPoint, zoneAt } from "./point_store.js";
import { kindOf, placeOf, problemOf, subjectOf } from "./request_kinds.js";
import { toast } from "./toast.js";

/**
 * Return an error as a sentence in the page's language; of an unknown problem type, the node's own text. `zone`: the time
 * zone of the point that it concerns. `isChoosing`: the user is choosing a point, and may be advised to take another.
 */
export function explain(error, zone, isChoosing = false) {
  if (!(error instanceof Problem)) return t("problem.unreachable");
  const { body, kind } = error;
  const isForOperator = location.hash.startsWith("#/operator");
  if (["outcome-lost", "precondition-invalid"].includes(kind)) return t("outbox.unknown");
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

/** Return what is known about the outcome of a request of the outbox that is no longer open. */
export function explainOutcome(entry) {
  const { state, kind, problem } = entry;
  if (state === "done") return explainDone(entry);
  if (state === "refused") return explainProblem(entry);
  if (state === "unsent") return joinWords([problem && !entry.isLate && explainProblem(entry), t("outbox.unsent")]);
  const maybe = t(`outbox.maybe.${subjectOf(entry)}`);
  return state === "unknown" && kind !== "other" ? `${maybe} ${t("outbox.unknown")}` : maybe;
}

function explainDone(entry) {
  const { kind, body, answer } = entry;
  if (kind === "cancel_trip") return explainTripCancellation(answer);
  if (answer.items) return explainItems(answer.items);
  const ending = kindOf(entry).readAgain && endText(answer);
  if (ending) return ending;
  if (body?.fault === "" && answer.maintenance) return t("outbox.fault_cleared");
  if (kind === "rebook") return t("outbox.rebooked");
  if (answer.status === "WAITING") return t("outbox.in_line");
  return t(`outbox.done.${subjectOf(entry)}`, { name: (answer.stops ?? [answer]).map(placeName).join(", ") });
}

const placeName = ({ point_id: id }) => nameOfPoint(id);

/** Return for how many of several bookings a request has taken effect. */
function explainItems(items) {
  const problems = items.map(problemOf);
  const counts = { done: problems.filter((problem) => problem === null).length, all: items.length };
  const hasUnknown = problems.some((problem) => problem && isUnknowable(problem));
  return joinWords([t("outbox.items", counts), hasUnknown && t("outbox.items_unknown")]);
}

/** Return that a trip is cancelled, or else why each remaining stop isn't. */
function explainTripCancellation({ status, stops }) {
  const remaining = stops.filter((stop) => !isOver(stop));
  if (remaining.length === 0) return t("trip.canceled");
  const usualOutcome = status === "CANCELED" ? "KEPT" : "PENDING"; // a coordinator of 0.16.0 names no outcomes
  const line = (stop) => `${placeName(stop)}: ${t(`trip.stop.${stop.cancellation ?? usualOutcome}`)}`;
  return joinWords([t("trip.not_canceled"), ...remaining.map(line)]);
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
