// The network's nodes, for the operator's pages.

import { onEvent } from "../../core/event_stream.js";
import { mayManage } from "../../core/identity.js";
import { refreshSoon } from "../../core/responses.js";
import { useGet } from "../../core/ui/hooks.js";

const POLL_MS = 5_000;

// Every list of all nodes changes when a node comes or goes.
onEvent(({ type }) => /^node\.(state|birth|death)$/.test(type) && refreshSoon());

/** As `useRead`, for the nodes. The result also has `all` nodes, and the user's `own`. */
export function useNodes() {
  const reading = useGet("/v1/nodes", {}, POLL_MS);
  const all = reading.data?.items ?? [];
  return { ...reading, all, own: all.filter(({ id }) => mayManage(id)) };
}
