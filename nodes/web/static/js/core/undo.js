// Finds out whether a withdrawn request has taken effect, and undoes it.

import { call, Problem, Unreachable } from "./api.js";
import { pause } from "./backoff.js";
import { kindOf } from "./request_kinds.js";

const CHECK_INTERVAL_MS = 3_000;
const CLEAN_CHECKS = 2; // a node that was frozen may answer a check before it carries out the request in its socket

/**
 * Undo a withdrawn request as soon as its node responds. Resolves to the request's last state: `dropped` if it had no
 * effect, `undone`, `stopped` for a charge that may have a cost, `kept` if an effect remains, or `unknown`.
 * `mayGoOn()` resolves to whether to check once more. `mayUndo(state)` returns whether to undo the effects that were
 * found, and notes in `entry.undoneAs` the state to which that leads.
 */
export async function undoRequest(entry, { mayGoOn, mayUndo }) {
  const { effects, mayCost } = kindOf(entry);
  if (effects === undefined) return entry.answer === null ? "unknown" : "kept";
  let cleanChecks = 0;
  for (;;) {
    try {
      if (!(await mayGoOn())) return "unknown";
      const found = await effects(entry);
      const undoneAs = mayCost && found.some(mayCost) ? "stopped" : "undone";
      if (found.length > 0 && !mayUndo(undoneAs)) return "unknown";
      const areUndone = [];
      for (const effect of found) areUndone.push(await undoEffect(effect, entry));
      if (areUndone.includes(false)) return "kept";
      cleanChecks = found.length > 0 ? CLEAN_CHECKS - 1 : cleanChecks + 1;
      if (cleanChecks === CLEAN_CHECKS) break;
    } catch (error) {
      if (!(error instanceof Problem || error instanceof Unreachable)) throw error;
      if (error instanceof Problem && !error.isPassing) return "unknown";
      cleanChecks = 0;
    }
    await pause(CHECK_INTERVAL_MS).done;
  }
  if (entry.undoneAs) return entry.undoneAs;
  return entry.answer === null || entry.answer.status === "PENDING" ? "dropped" : "unknown";
}

/** Resolve to whether an effect was undone. Throws if the node doesn't respond. */
async function undoEffect(effect, entry) {
  const request = kindOf(entry).undo?.(effect, entry) ?? null;
  if (request === null) return false;
  try {
    await call(request.method, request.path, { body: request.body });
    return true;
  } catch (error) {
    if (error instanceof Problem && !error.isPassing) return false;
    throw error;
  }
}
