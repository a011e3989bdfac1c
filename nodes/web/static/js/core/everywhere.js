// Requests to all nodes of the user's company, and the words for the nodes that such a request has missed.

import { get, silenceOf } from "./api.js";
import { t } from "./i18n.js";
import { identity, mayManage } from "./identity.js";
import { missingError, missingText } from "./problems.js";
import { toast } from "./toast.js";

/** The states of nodes that aren't asked, each with the reason that users are told. */
const GONE = { DEAD: "down", LEFT: "shut_down" };
/** The problems with the status 403 that don't concern the token. */
const ABOUT_THE_REQUEST = ["driver-blocked", "no-agreement"];

function reasonOf({ state, reason_values: values }, error) {
  if (values?.refusal) return silenceOf(values);
  if (state in GONE) return GONE[state];
  if ([401, 403].includes(error.status) && !ABOUT_THE_REQUEST.includes(error.kind)) return "token_refused";
  return error.isPassing === false ? "refused" : silenceOf(error.body);
}

/**
 * Call `ask(node)` for each of the user's nodes, or for those `among` the given ids. Returns `{answers, reached, missing}`:
 * the results, the ids of their nodes, and `{node, reason, error}` for each other node. A node of another company is
 * missing only if the token or `among` names it. Throws if no node has answered.
 */
export async function everywhere(ask, among = null) {
  const nodes = (await get("/v1/nodes")).items.filter(({ id }) => mayManage(id) && (among?.includes(id) ?? true));
  const isNamed = among !== null || identity.nodes !== null;
  const result = { answers: [], reached: [], missing: [] };
  /** @type {{status: string, value?: any, reason?: any}[]} */
  const outcomes = await Promise.allSettled(nodes.map(({ id, state }) => (state in GONE ? Promise.reject() : ask(id))));
  outcomes.forEach(({ status, value, reason: error }, at) => {
    const { id: node, is_other_company: isForeign } = nodes[at];
    if (status === "fulfilled") {
      result.answers.push(value);
      result.reached.push(node);
    } else if (isNamed || !isForeign) result.missing.push({ node, reason: reasonOf(nodes[at], error), error });
  });
  if (result.answers.length > 0) return result;
  const refusal = result.missing.find(({ error }) => error?.isPassing === false)?.error;
  throw refusal ?? missingError(result.missing);
}

/** Return `{items, missing}` of a list that each node has. Each item has its `node`. */
export async function listEverywhere(path, values = {}, among = null) {
  const itemsAt = async (node) => (await get(path, { node, ...values })).items.map((item) => ({ node, ...item }));
  const { answers, missing } = await everywhere(itemsAt, among);
  return { items: answers.flat(), missing };
}

/** As `everywhere`, for a change. If a node refuses the change itself, says where it was made, and throws the refusal. */
export async function changeEverywhere(ask) {
  const result = await everywhere(ask);
  const refusal = result.missing.find(({ reason }) => reason === "refused");
  if (refusal === undefined) return result;
  toast(partlyText(result), "bad");
  throw refusal.error;
}

/** Return where a change was made, and what becomes of the missing nodes. `spreads`: nodes pass such a change on. */
export function partlyText({ reached, missing }, spreads = false) {
  const arrives = spreads && missing.every(({ reason }) => reason !== "token_refused");
  return t(arrives ? "partly.arrives" : "partly.repeat", {
    reached: reached.join(", "),
    why: missingText(missing),
    nodes: missing.map(({ node }) => node).join(", "),
  });
}

/** Show the `text` about a change, with the nodes that lack the change. */
export function tellChange(text, result, spreads = false) {
  if (result.missing.length === 0) toast(text);
  else toast(`${text} ${partlyText(result, spreads)}`, "bad");
}
