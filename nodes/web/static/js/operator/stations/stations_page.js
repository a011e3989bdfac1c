// Operator's page of charging stations: all of them, or one.

import { get } from "../../core/api.js";
import {
  actionButton,
  cardBody,
  elementsOf,
  h,
  primaryButton,
  setChildren,
  setText,
  smallText,
  statusText,
} from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { listEverywhere } from "../../core/everywhere.js";
import { ago, folded, joinFacts, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState, icon } from "../../core/icons.js";
import { addStyles } from "../../core/lazy_view.js";
import {
  address,
  dataTable,
  filterBar,
  pageHeader,
  section,
  statusNote,
  tableColumn,
  twoLines,
} from "../../core/page_parts.js";
import { nameOfPoint, onPoints, points } from "../../core/point_store.js";
import { missingError, toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { followNodes, nodes } from "../cluster.js";
import { stationAddress } from "./station_address.js";
import { connectorState, stateTag, stationCard } from "./station_card.js";
import { acceptStation, askForPoints, askToAttach } from "./station_dialogs.js";
import { refusedCards, stationHistory, stationUptime } from "./station_history.js";
import { stationConfiguration, stationMessages } from "./station_inside.js";
import { readStations, stationPath } from "./stations.js";

await addStyles("stations.css");

const MOST = 200;
const REFUSALS_SHOWN = 3;
const DAY_MS = 86_400_000;
const STATES = {
  online: ({ registration, connected }) => registration === "ACCEPTED" && connected,
  offline: ({ registration, connected }) => registration === "ACCEPTED" && !connected,
  PENDING: ({ registration }) => registration === "PENDING",
  REJECTED: ({ registration }) => registration === "REJECTED",
};

const modelOf = ({ vendor, model }) => joinWords([vendor, model]);
const textOf = (station) =>
  folded(
    [
      station.id,
      station.node,
      station.serial,
      modelOf(station),
      ...Object.values(station.connectors).flatMap(({ point_id: id }) => [id, points.get(id)?.name]),
    ].join(" "),
  );

/** Show the page; returns a function that ends it. */
export const view = (root, { id, query }) => (id === null ? listView(root, query) : stationView(root, id, query));

/** Call `read` whenever the nodes have been read, unless it is still at work. Returns a function that ends that. */
function follow(read) {
  let isReading = false;
  async function readAlone() {
    if (isReading) return;
    isReading = true;
    await read().finally(() => (isReading = false));
  }
  if (nodes().length > 0) readAlone();
  return followNodes(readAlone);
}

function listView(root, query) {
  let missing = [];
  let stations = null;
  const status = statusNote();
  const refused = refusedCards({ withStation: true });
  const most = statusText();
  const nothing = h("div", {});
  const options = [["", t("stations.all")], ...Object.keys(STATES).map((state) => [state, t(`station.${state}`)])];
  const filters = filterBar(
    [
      { name: "q", label: t("station.search"), type: "search" },
      { name: "state", label: t("stations.state"), options },
    ],
    query,
    draw,
  );
  const connectors = (station) =>
    Object.values(station.connectors).map((each) =>
      twoLines(
        each.point_id === null ? t("station.no_point") : nameOfPoint(each.point_id),
        station.connected && connectorState(each),
      ),
    );
  const columns = [
    tableColumn("stations.station", (station) => twoLines(station.id, joinFacts([modelOf(station), station.node]))),
    tableColumn("stations.state", (station) =>
      twoLines(
        stateTag(station),
        !station.connected &&
          station.last_seen_ms !== null &&
          t("station.seen", { ago: ago(now() - station.last_seen_ms) }),
      ),
    ),
    tableColumn(
      "station.points",
      (station) =>
        Object.keys(station.connectors).length === 0 ? "" : h("div", { class: "station-points" }, connectors(station)),
      { wide: true },
    ),
    { label: "", hiddenLabel: t("stations.attention"), wide: true, cell: attention },
  ];
  const table = dataTable({
    label: t("page.stations"),
    columns,
    key: ({ id, node }) => `${node} ${id}`,
    href: ({ id, node }) => address("stations", id, { node }),
    empty: nothing,
  });
  const attach = primaryButton([icon("plus"), t("stations.attach")], onAttach);
  setChildren(
    root,
    pageHeader({ title: t("page.stations"), actions: [attach] }),
    status.element,
    refused.element,
    section(t("station.title"), {}, filters.element, table.element, most),
  );

  function attention({ id, node, registration, warning, unassigned }) {
    const button =
      registration === "PENDING" &&
      actionButton(t("station.accept"), () => accept(id, node), { "aria-label": t("station.accept_ask", { id }) });
    const text = unassigned?.length > 0 ? t("stations.unbilled") : warning;
    return text || button ? h("div", {}, text ? h("small", { class: "station-warning" }, text) : null, button) : "";
  }

  async function accept(id, node) {
    const station = stations.find((each) => each.id === id && each.node === node);
    try {
      const wanted = await askForPoints(station);
      if (wanted === null) return;
      await acceptStation(station, wanted);
      toast(t("station.accepted", { id }));
      await read();
    } catch (error) {
      toastError(error);
    }
  }

  async function onAttach() {
    const station = await askToAttach(stations ?? (await readStations().catch(() => ({ items: [] }))).items);
    if (station !== null) location.hash = address("stations", station.id, { node: station.node });
  }

  function draw() {
    if (stations === null) return;
    const { q, state } = filters.values();
    const found = stations.filter(
      (station) =>
        (!Object.hasOwn(STATES, state) || STATES[state](station)) && (q === "" || textOf(station).includes(folded(q))),
    );
    filters.element.hidden = stations.length === 0;
    setChildren(nothing, emptyState("plug", t(stations.length === 0 ? "stations.empty" : "station.none")));
    setText(most, found.length > MOST ? t("station.most", { shown: MOST, all: found.length }) : "");
    table.show(found.slice(0, MOST), missing.length > 0 ? "partial" : "whole");
  }

  async function read() {
    let events;
    try {
      [{ items: stations, missing }, events] = await Promise.all([
        readStations(),
        listEverywhere("/v1/station-events", { kind: "card", limit: REFUSALS_SHOWN }),
      ]);
    } catch (error) {
      status.failed(error);
      return;
    }
    status.missing(missing);
    refused.show(
      events.items
        .filter(({ last_ms: ms }) => now() - ms < DAY_MS)
        .sort((a, b) => b.last_ms - a.last_ms)
        .slice(0, REFUSALS_SHOWN),
    );
    draw();
  }

  return endAll([onPoints(draw), follow(read)]);
}

function stationView(root, id, query) {
  let station = null;
  let parts = [];
  let isOver = false;
  const status = statusNote();
  const card = stationCard(read);
  const refused = refusedCards({ withStation: false });
  const where = stationAddress();
  const connecting = section(
    t("stations.connect"),
    {},
    h("div", { class: "card" }, cardBody(where.element, smallText())),
  );
  const top = [pageHeader({ title: id, back: [address("stations"), t("page.stations")] }), status.element];
  setChildren(root, top);

  /** Return the station, or null. A link may not know its node. */
  async function find() {
    let node = station?.node ?? query.node;
    if (node === undefined) {
      const { items, missing } = await readStations();
      node = items.filter((each) => each.id === id).sort((a, b) => b.connected - a.connected)[0]?.node;
      if (node === undefined && missing.length > 0) throw missingError(missing);
    }
    try {
      return node === undefined ? null : await get(stationPath({ id, node }));
    } catch (error) {
      if (error.status === 404 || error.status === 422) return null;
      throw error;
    }
  }

  async function read() {
    try {
      const [found, before] = [await find(), station];
      if (isOver) return;
      station = found;
      if (found === null) {
        if (before === null) setChildren(root, top, emptyState("plug", t("stations.unknown", { id })));
        else location.hash = address("stations");
        return;
      }
      if (before === null) {
        parts = [stationUptime(found), stationHistory(found, query)];
        setChildren(
          root,
          top,
          card.element,
          refused.element,
          elementsOf(parts),
          stationConfiguration(found),
          stationMessages(found),
          connecting,
        );
      }
      if (found.connected !== before?.connected)
        root.insertBefore(connecting, found.connected ? null : refused.element); // first while it is needed
      card.show(found);
      parts[0].element.hidden = found.last_seen_ms === null;
      refused.show((found.refused_cards ?? []).slice(0, REFUSALS_SHOWN));
      setText(
        where.element.nextSibling,
        found.has_password ? t("stations.login", { id }) : found.certificate_name ? "" : t("stations.no_login"),
      );
      await Promise.all([where.show(found.node, id), ...parts.map((part) => part.read())]);
      status.clear();
    } catch (error) {
      status.failed(error);
    }
  }

  const ends = [onPoints(() => station !== null && card.show(station)), follow(read)];
  return () => {
    isOver = true;
    for (const end of ends) end();
  };
}
