// Requests to all of the user's nodes, for records of which each has its own copy.

import { get } from "./api.js";
import { mayManage } from "./identity.js";

/** Return `{answers, missing, errors}` of `ask(node)` at the user's nodes. Throws if none succeeds. */
export async function everywhere(ask) {
  const nodes = (await get("/v1/nodes")).items.filter(
    ({ id, state }) => mayManage(id) && ["ALIVE", "SUSPECT", "DEAD"].includes(state),
  );
  const result = { answers: [], missing: [], errors: [] };
  /** @type {{status: string, value?: any, reason?: any}[]} */
  const outcomes = await Promise.allSettled(
    nodes.map(({ id, state }) => (state === "DEAD" ? Promise.reject(null) : ask(id))),
  );
  outcomes.forEach(({ status, value, reason }, at) => {
    if (status === "fulfilled") result.answers.push(value);
    else result.missing.push(nodes[at].id);
    if (reason) result.errors.push(reason);
  });
  if (result.answers.length === 0) throw result.errors[0] ?? new Error("no server responds");
  return result;
}

/** As `everywhere`, for a change: also throws if any node refuses it. */
export async function changeEverywhere(ask) {
  const result = await everywhere(ask);
  const refusal = result.errors.find(({ isPassing }) => isPassing === false);
  if (refusal !== undefined) throw refusal;
  return result;
}
