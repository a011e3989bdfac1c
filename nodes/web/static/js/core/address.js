// Addresses of the operator's pages, and the query in the present address.

import { query as queryText } from "./api.js";

/** Return the address of an operator's page; that of Today is "". */
export const address = (page, id = null, query = {}) =>
  `#/operator${page && `/${page}`}${id === null ? "" : `/${encodeURIComponent(id)}`}${queryText(query)}`;

/** Change values in the address's query, without showing the view anew. Empty ones are removed. */
export function setQuery(values) {
  const [path, text = ""] = location.hash.split(/\?(.*)/);
  const query = { ...Object.fromEntries(new URLSearchParams(text)), ...values };
  history.replaceState(history.state, "", path + queryText(query));
}
