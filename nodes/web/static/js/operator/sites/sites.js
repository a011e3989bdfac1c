// Requests about sites, and names of sites, that several pages share.

import { get } from "../../core/api.js";
import { everywhere } from "../../core/everywhere.js";
import { compareTexts, joinFacts, zoneNote } from "../../core/format.js";
import { companyOf } from "../../core/point_store.js";
import { useRead } from "../../core/ui/hooks.js";
import { zoneOf } from "../../core/zones.js";

const READ_MS = 30_000; // a site may have a year of prices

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

/** Return `{items, reached, missing}`: the sites of these nodes, or of all, by name. */
export async function readSites(nodes = null) {
  const { answers, reached, missing } = await everywhere((node) => get("/v1/sites", { node }), nodes);
  const items = answers.flatMap((page) => page.items).sort((a, b) => compareTexts(a.name, b.name));
  return { items, reached, missing };
}

/** As `useRead`, for the sites of all nodes. */
export const useSites = () => useRead("sites", () => readSites(), READ_MS);
