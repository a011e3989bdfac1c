// Events of stations in words, and a station's history and uptime.

import { h } from "preact";
import { address } from "../../core/address.js";
import { brief, decimal, joinFacts, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, linkTo, smallText } from "../../core/ui/elements.js";
import { filterBar, selectFilter, useFilters } from "../../core/ui/filter_bar.js";
import { useGet, usePages, useRead } from "../../core/ui/hooks.js";
import { figureTile, olderButton, Section, tag, tiles, twoLines } from "../../core/ui/page_parts.js";
import { registerCard } from "../drivers/card_dialogs.js";
import { findCards } from "../drivers/cards.js";
import { CARD_TAG, POLL_MS, stationPath } from "./stations.js";

const KINDS = {
  card: "warn",
  fault: "bad",
  connection: "",
  boot: "",
  command: "warn",
  message: "warn",
  security: "busy",
  firmware: "busy",
};
const PERIODS = ["day", "week", "month"];
const PAGE = 15;
const CARD_STATES = ["blocked", "expired", "invalid", "driver-blocked"]; // refusals that the page of cards mends
export const REFUSALS_SHOWN = 3;

const when = ({ last_ms: lastMs, at_ms: firstMs, count }) =>
  twoLines(moment(lastMs), count > 1 && t("stations.times", { n: count, since: moment(firstMs) }));
const place = ({ connector }) => connector > 0 && t("station.connector", { number: connector });
const whyRefused = ({ code, text }) => tOrNull(`card_refusal.${code}`) ?? text;

function what(event) {
  const { kind, code, detail, id_tag: card } = event;
  if (code === "skipped") return t("card_refusal.skipped");
  if (kind === "card")
    return twoLines(
      t("station_event.card", { card: card ?? t("stations.hidden_card") }),
      joinFacts([whyRefused(event), place(event)]),
    );
  return twoLines(
    tOrNull(`station_event.${kind}.${code}`) ?? tOrNull(`station_event.${kind}`, { code }) ?? event.text,
    joinFacts([place(event), detail]),
  );
}

/** The section of refused cards and the reasons, if there are any. Each event has its `node`. */
export function RefusedCards({ events, withStation }) {
  const unknown = events.filter(({ code, id_tag: card }) => code === "unknown" && CARD_TAG.test(card ?? ""));
  const tags = [...new Set(unknown.map(({ id_tag: card }) => card))];
  // While the cards can't be read, "Register" stays, and asks before it changes a known card.
  const found = useRead(tags.length > 0 && ["cards", tags], () => findCards({ tags })).data?.cards ?? [];
  const registered = found.filter((card) => !card.differs).map((card) => card.id_tag);
  const stationLink = ({ station_id: id, node }) => linkTo(address("stations", id, { node }), id);
  const table = h(DataTable, {
    label: t("stations.refused"),
    look: "station-events",
    items: events,
    columns: [
      tableColumn("stations.card", ({ id_tag: card }) => card ?? t("stations.hidden_card")),
      tableColumn("stations.why", (event) => twoLines(whyRefused(event), place(event)), { wide: true }),
      withStation && tableColumn("stations.station", stationLink),
      tableColumn("stations.when", when),
      { label: "", cell: (event) => event.id_tag !== null && remedy(event, registered) },
    ],
    keyOf: ({ node, id }) => `${node} ${id}`,
  });
  return events.length > 0 && h(Section, { title: t("stations.refused") }, table);
}

function remedy({ code, id_tag: card }, registered) {
  if (code !== "unknown")
    return CARD_STATES.includes(code) && linkTo(address("cards", null, { card }), t("stations.open_card"));
  if (registered.includes(card)) return tag(t("stations.registered"), "good");
  const label = t("stations.register");
  return actionButton(label, () => registerCard(card), { "aria-label": `${label} ${card}` });
}

/** The section of a station's events, newest first. */
export function StationHistory({ station, query }) {
  const filters = useFilters({ kind: Object.hasOwn(KINDS, query.kind) ? query.kind : "" }, { kind: "" });
  const values = { node: station.node, kind: filters.values.kind, limit: PAGE };
  const list = usePages(stationPath({ id: station.id }, "/events"), values, POLL_MS);
  const options = [["", t("stations.all")], ...Object.keys(KINDS).map((kind) => [kind, t(`event_kind.${kind}`)])];
  const table = h(DataTable, {
    label: t("stations.history"),
    look: "station-events",
    items: list.items,
    state: list.state,
    columns: [
      tableColumn("stations.what", what),
      tableColumn("stations.kind", ({ kind }) => tag(tOrNull(`event_kind.${kind}`) ?? kind, KINDS[kind])),
      tableColumn("stations.when", when),
    ],
    empty: t("stations.no_events"),
  });
  const bar = filterBar(filters, selectFilter(filters, "kind", t("stations.kind"), options));
  return h(Section, { title: t("stations.history") }, bar, table, olderButton(list));
}

/** The section with the share of the time for which a station was connected while its node ran. */
export function StationUptime({ station }) {
  const periods = useGet(stationPath(station, "/uptime"), {}, POLL_MS).data;
  const figures = PERIODS.map((name) => uptimeTile(t(`stations.${name}`), periods?.[name]));
  const note = periods && t("stations.uptime_note", { since: moment(periods.month.from_ms) });
  return h(Section, { title: t("stations.uptime") }, tiles(figures), smallText(note));
}

function uptimeTile(label, { online_ms: online = 0, offline_ms: offline = 0, node_down_ms: down = 0 } = {}) {
  const perMille = Math.floor((1000 * online) / (online + offline));
  const note = joinFacts([
    offline > 0 && t("stations.offline_for", { span: brief(offline) }),
    down > 0 && t("stations.down_for", { span: brief(down) }),
  ]);
  return figureTile(label, online + offline === 0 ? "–" : `${decimal(perMille / 10, 1)} %`, note);
}
