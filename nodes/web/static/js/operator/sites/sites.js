// Requests about sites that several pages make.

import { compareTexts } from "../../core/format.js";
import { itemsOfNodes } from "../cluster.js";

/** Return the sites of these nodes, by name. */
export async function readSites(nodes) {
  const found = await itemsOfNodes(nodes, "/v1/sites");
  return found.sort((a, b) => compareTexts(a.name, b.name));
}
