// Reads the address's fragment as a route: a view, and what that view shows.

import { isOperator } from "./core/identity.js";

/**
 * Return the present route: `#/point/server1.centro-01` -> `{view: "point", id: "server1.centro-01"}`. The map's view is "".
 * @returns {{view: string, id?: string, parts?: string[], query?: object}}
 */
export function readRoute() {
  const [path, search = ""] = location.hash.replace(/^#\/?/, "").split(/\?(.*)/);
  const [view, ...parts] = path.split("/").map(decoded);
  const [id = ""] = parts;
  const query = Object.fromEntries(new URLSearchParams(search));
  if (view === "point" && /^[a-z0-9-]+\.[a-z0-9-]+$/.test(id)) return { view, id };
  if (view === "mine" || view === "trip") return { view };
  if (view === "receipt" && /^[a-z0-9-]+\.[a-z0-9.-]+$/.test(id)) return { view, id };
  if (view === "charges" || view === "invite") return { view, id: parts.join("/") || null, query };
  if (view === "operator" && isOperator()) return { view, parts, query };
  return { view: "" };
}

/** Decode a part of the fragment; an invalid one, such as a truncated URL has, becomes empty. */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return "";
  }
}
