// Requests about a driver's mail address and choices. Each node has its own copy, so all are written.

import { call, query } from "./api.js";
import { changeEverywhere } from "./everywhere.js";
import { t } from "./i18n.js";
import { toast } from "./toast.js";

/** Return the path of a driver's contact at a node; without one, at the page's own. */
export const contactPath = (driverId, node) => `/v1/contacts/${encodeURIComponent(driverId)}${query({ node })}`;

/** Change a contact on all nodes, and say which of them have missed it. Throws if one refuses it. Resolves to true. */
export async function saveContact(driverId, body) {
  const { missing } = await changeEverywhere((node) => call("PATCH", contactPath(driverId, node), { body }));
  if (missing.length === 0) toast(t("mail.saved"));
  else toast(t("mail.missing", { nodes: missing.join(", ") }), "bad");
  return true;
}
