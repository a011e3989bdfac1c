// Operator's page of all charging stations.

import { h } from "preact";
import { address } from "../../core/address.js";
import { listEverywhere } from "../../core/everywhere.js";
import { folded, joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { addStyles } from "../../core/page.js";
import { points } from "../../core/point_store.js";
import { toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, primaryButton, statusText } from "../../core/ui/elements.js";
import { filterBar, selectFilter, textFilter, useFilters } from "../../core/ui/filter_bar.js";
import { useRead } from "../../core/ui/hooks.js";
import { emptyState, icon } from "../../core/ui/icons.js";
import { PageHeader, Section, statusNote, twoLines } from "../../core/ui/page_parts.js";
import { connectorPoint, connectorState, lastSeen, modelOf, stateTag } from "./station_card.js";
import { acceptStation, askForPoints, askToAttach } from "./station_dialogs.js";
import { REFUSALS_SHOWN, RefusedCards } from "./station_history.js";
import { StationPage } from "./station_view.js";
import { POLL_MS, readStations } from "./stations.js";

await addStyles("stations.css");

const MOST = 200;
const DAY_MS = 86_400_000;
const STATES = {
  online: ({ registration, connected }) => registration === "ACCEPTED" && connected,
  offline: ({ registration, connected }) => registration === "ACCEPTED" && !connected,
  PENDING: ({ registration }) => registration === "PENDING",
  REJECTED: ({ registration }) => registration === "REJECTED",
};

/** The page of all stations, or of the one with this id. */
export const View = ({ id, query }) => (id === null ? h(StationsPage, { query }) : h(StationPage, { id, query }));

function StationsPage({ query }) {
  const reading = useRead("stations", () => readStations(), POLL_MS);
  const refusals = useRead("latest refusals", readLatestRefusals, POLL_MS).data ?? [];
  async function attach() {
    const { items } = reading.data ?? (await readStations().catch(() => ({ items: [] })));
    const station = await askToAttach(items);
    if (station !== null) location.assign(address("stations", station.id, { node: station.node }));
  }
  return [
    h(PageHeader, { title: t("page.stations"), actions: primaryButton([icon("plus"), t("stations.attach")], attach) }),
    statusNote(reading),
    h(RefusedCards, { events: refusals, withStation: true }),
    h(StationList, { reading, query }),
  ];
}

/** Resolve to the cards that stations have last refused within a day. */
async function readLatestRefusals() {
  const { items } = await listEverywhere("/v1/station-events", { kind: "card", limit: REFUSALS_SHOWN });
  const recent = items.filter(({ last_ms: ms }) => now() - ms < DAY_MS);
  return recent.sort((a, b) => b.last_ms - a.last_ms).slice(0, REFUSALS_SHOWN);
}

function isWanted(station, { q, state }) {
  if (Object.hasOwn(STATES, state) && !STATES[state](station)) return false;
  if (q === "") return true;
  const ofPoints = Object.values(station.connectors).flatMap(({ point_id: id }) => [id, points.get(id)?.name]);
  return folded([station.id, station.node, station.serial, modelOf(station), ...ofPoints].join(" ")).includes(
    folded(q),
  );
}

function StationList({ reading, query }) {
  const filters = useFilters(query, { q: "", state: "" });
  const stations = reading.data?.items;
  const found = stations?.filter((station) => isWanted(station, filters.values)) ?? [];
  const hasNone = stations?.length === 0;
  const states = [["", t("stations.all")], ...Object.keys(STATES).map((state) => [state, t(`station.${state}`)])];
  const bar = filterBar(filters, [
    textFilter(filters, "q", t("station.search"), { type: "search" }),
    selectFilter(filters, "state", t("stations.state"), states),
  ]);
  const table = h(DataTable, {
    label: t("page.stations"),
    items: found.slice(0, MOST),
    state: reading.state,
    columns: [
      tableColumn("stations.station", (station) => twoLines(station.id, joinFacts([modelOf(station), station.node]))),
      tableColumn("stations.state", (station) => twoLines(stateTag(station), lastSeen(station))),
      tableColumn("station.points", connectorsCell, { wide: true }),
      { label: "", hiddenLabel: t("stations.attention"), wide: true, cell: attentionCell },
    ],
    keyOf: ({ id, node }) => `${node} ${id}`,
    href: ({ id, node }) => address("stations", id, { node }),
    empty: emptyState("plug", t(hasNone ? "stations.empty" : "station.none")),
  });
  const cut = statusText(found.length > MOST && t("station.most", { shown: MOST, all: found.length }));
  return h(Section, { title: t("station.title") }, !hasNone && bar, table, cut);
}

function connectorsCell({ connectors, connected }) {
  const lines = Object.values(connectors).map((each) =>
    twoLines(connectorPoint(each), connected && connectorState(each)),
  );
  return lines.length > 0 && h("div", { class: "station-points" }, lines);
}

function attentionCell(station) {
  const text = station.unassigned?.length > 0 ? t("stations.unbilled") : station.warning;
  const props = { "aria-label": t("station.accept_ask", { id: station.id }) };
  const button =
    STATES.PENDING(station) && actionButton(t("station.accept"), () => accept(station).catch(toastError), props);
  return (text || button) && h("div", {}, text && h("small", { class: "station-warning" }, text), button);
}

async function accept(station) {
  const wanted = await askForPoints(station);
  if (wanted === null) return;
  await acceptStation(station, wanted);
  toast(t("station.accepted", { id: station.id }));
}
