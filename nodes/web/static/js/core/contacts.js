// Requests about a driver's mail address and choices. Each node has its own copy, so all are written.

import { call, query } from "./api.js";
import { changeEverywhere, tellChange } from "./everywhere.js";
import { t } from "./i18n.js";

/** Return the path of a driver's contact at a node; without one, at the page's own. */
export const contactPath = (driverId, node) => `/v1/contacts/${encodeURIComponent(driverId)}${query({ node })}`;

/** Change a contact on all nodes, and say which of them have missed it. Throws if one refuses it. Resolves to true. */
export async function saveContact(driverId, body) {
  const result = await changeEverywhere((node) => call("PATCH", contactPath(driverId, node), { body }));
  tellChange(t("mail.saved"), result);
  return true;
}
