// Requests about sites, and names of sites, that several pages share.

import { compareTexts, joinFacts, zoneNote } from "../../core/format.js";
import { companyOf } from "../../core/point_store.js";
import { zoneOf } from "../../core/zones.js";
import { itemsOfNodes } from "../cluster.js";

/**
 * Return the labels of sites `{id, name, time_zone}`, by id. A label names a time zone other than the browser's. Sites of
 * one name get their company, or their id if the company is the same, too.
 */
export function siteLabels(sites) {
  const companyAt = (site) => companyOf(site.id.split(".")[0]);
  function labelOf(site) {
    const namesakes = sites.filter((other) => other !== site && other.name === site.name);
    const distinction = namesakes.map(companyAt).includes(companyAt(site)) ? site.id : companyAt(site);
    return joinFacts([site.name, namesakes.length > 0 && distinction, zoneNote(zoneOf(site))]);
  }
  return new Map(sites.map((site) => [site.id, labelOf(site)]));
}

/** Return the sites of these nodes, by name. */
export async function readSites(nodes) {
  const found = await itemsOfNodes(nodes, "/v1/sites");
  return found.sort((a, b) => compareTexts(a.name, b.name));
}
