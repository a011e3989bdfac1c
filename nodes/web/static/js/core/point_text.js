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

/**
 * Whether a point's name, address, id, company and connector contain all typed words, regardless of accents and case.
 * The nodes have the same rule in `nodes/core/point_search/text_search.py`.
 */
export function matches(point, text) {
  if (text === "") return true;
  const words = folded(
    `${point.name} ${point.location.address ?? ""} ${point.id} ${point.company ?? ""} ${connectorName(point)}`,
  );
  return folded(text)
    .split(/\s+/)
    .every((word) => words.includes(word));
}
