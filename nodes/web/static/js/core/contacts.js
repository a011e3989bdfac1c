// Requests about a driver's mail address and choices. Each node has its own copy, so all are written.

import { call, get, query } from "./api.js";
import { changeEverywhere, everywhere, tellChange } from "./everywhere.js";
import { t } from "./i18n.js";
import { ifVersion } from "./if_unchanged.js";

/** Return the path of a driver's contact at a node; without one, at the page's own. */
export const contactPath = (driverId, node) => `/v1/contacts/${encodeURIComponent(driverId)}${query({ node })}`;

/** As `everywhere`, for a driver's contact. Each copy has its `node`. */
export const readContact = (driverId) =>
  everywhere(async (node) => ({ node, ...(await get(contactPath(driverId, node))) }));

/**
 * Change a contact on all nodes, and say which of them have missed it. A node's copy must be as in `copies`, or else equal
 * the `shown` contact. Throws if a node refuses the change. Resolves to true.
 */
export async function saveContact(shown, copies, body) {
  const seenAt = (node) => copies.find((copy) => copy.node === node) ?? shown;
  const change = (node) => call("PATCH", ifVersion(contactPath(shown.driver_id, node), seenAt(node).version), { body });
  tellChange(t("mail.saved"), await changeEverywhere(change));
  return true;
}
