// Names of connectors, and the search of points by text.

import { folded } from "./format.js";
import { t } from "./i18n.js";

const CONNECTORS = {
  IEC_62196_T2: "Type 2",
  IEC_62196_T2_COMBO: "CCS 2",
  IEC_62196_T1: "Type 1",
  IEC_62196_T1_COMBO: "CCS 1",
  CHADEMO: "CHAdeMO",
  GBT_AC: "GB/T AC",
  GBT_DC: "GB/T DC",
  SAE_J3400: "NACS",
  MCS: "MCS",
};

/** Connector types by their names in the API. */
export const CONNECTOR_IDS = Object.keys(CONNECTORS);

export const connectorTypeName = (id) => CONNECTORS[id]?.replace("Type", t("connector.type"));

/** Return the common name of a point's connector. */
export const connectorName = (point) =>
  connectorTypeName(point.connector) ?? point.connector_label ?? t("connector.unknown");

/** The longest text that the nodes search for. */
export const SEARCH_CHARS_MAX = 100;

/** Return a text without accents and case, and with a connector's name such as "Type 2" as one word. */
const searchable = (text) => folded(text).replace(/\b(type|tipo|ccs)\s+(?=\d)/g, "$1");

const wordsOf = (text) => searchable(text).split(/\s+/);
const isNumber = (word) => /^\d+$/.test(word);

/**
 * Whether a point's name, address, id, company and connector contain all typed words, regardless of accents and case. A
 * number counts only in the name, the address, and the id without its node, because many points share the other parts.
 * The nodes have the same rule in `nodes/core/point_search/text_search.py`.
 */
export function matches(point, text) {
  if (text === "") return true;
  const own = searchable(`${point.name} ${point.location.address ?? ""} ${point.id.split(".")[1]}`);
  const shared = searchable(`${point.id} ${point.company ?? ""} ${connectorName(point)}`);
  return wordsOf(text).every((word) => own.includes(word) || (!isNumber(word) && shared.includes(word)));
}

/** Whether each point that `matches` the text `narrow` also matches the text `wide`. */
export function isNarrowerText(narrow, wide) {
  const isImplied = (word) =>
    wordsOf(narrow).some((other) => other.includes(word) && isNumber(other) >= isNumber(word));
  return wordsOf(wide).every(isImplied);
}
