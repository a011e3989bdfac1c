// Operator's page of one charging station.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { address } from "../../core/address.js";
import { t } from "../../core/i18n.js";
import { missingError } from "../../core/problems.js";
import { card, smallText } from "../../core/ui/elements.js";
import { useGet, useRead } from "../../core/ui/hooks.js";
import { emptyState } from "../../core/ui/icons.js";
import { PageHeader, Section, statusNote } from "../../core/ui/page_parts.js";
import { StationAddress } from "./station_address.js";
import { StationCard } from "./station_card.js";
import { REFUSALS_SHOWN, RefusedCards, StationHistory, StationUptime } from "./station_history.js";
import { StationConfiguration, StationMessages } from "./station_inside.js";
import { POLL_MS, readStations, stationPath } from "./stations.js";

/** Resolve to `{node}` of a station, for a link that doesn't name the node; empty if no node has the station. */
async function findNode(id) {
  const { items, missing } = await readStations();
  const [found] = items.filter((each) => each.id === id).sort((a, b) => b.connected - a.connected);
  if (found === undefined && missing.length > 0) throw missingError(missing);
  return { node: found?.node };
}

/** The page. If the station is deleted while it is shown, the list of stations opens. */
export function StationPage({ id, query }) {
  const search = useRead(!query.node && ["node of station", id], () => findNode(id));
  const node = query.node || search.data?.node;
  const reading = useGet(node && stationPath({ id, node }), {}, POLL_MS);
  const station = reading.data;
  const isUnknown = node ? [404, 422].includes(reading.error?.status) : search.state === "whole";
  const wasShown = useRef(false);
  useLayoutEffect(() => {
    if (isUnknown && wasShown.current) location.assign(address("stations"));
    wasShown.current = station !== null;
  }, [isUnknown, station]);
  return [
    h(PageHeader, { title: id, back: [address("stations"), t("page.stations")] }),
    statusNote(isUnknown ? [] : [search, reading]),
    isUnknown && emptyState("plug", t("stations.unknown", { id })),
    station && h(StationSections, { station, query }),
  ];
}

/** The sections. How to connect the station comes first while it is needed. */
const StationSections = ({ station, query }) => [
  h(StationCard, { station }),
  !station.connected && h(HowToConnect, { station }),
  h(RefusedCards, { events: (station.refused_cards ?? []).slice(0, REFUSALS_SHOWN) }),
  station.last_seen_ms !== null && h(StationUptime, { station }),
  h(StationHistory, { station, query }),
  h(StationConfiguration, { station }),
  h(StationMessages, { station }),
  station.connected && h(HowToConnect, { station }),
];

function HowToConnect({ station: { id, node, has_password: hasPassword, certificate_name: certificate } }) {
  const login = hasPassword ? t("stations.login", { id }) : !certificate && t("stations.no_login");
  return h(
    Section,
    { title: t("stations.connect") },
    card(h(StationAddress, { node, stationId: id }), smallText(login)),
  );
}
