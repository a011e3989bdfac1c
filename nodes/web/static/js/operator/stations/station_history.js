// Events of stations in words, and a station's history and uptime.

import { get } from "../../core/api.js";
import { actionButton, linkTo, setChildren, smallText } from "../../core/dom.js";
import { brief, decimal, joinFacts, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import {
  address,
  dataTable,
  figureTile,
  filterBar,
  olderButton,
  section,
  tableColumn,
  tag,
  tiles,
  twoLines,
} from "../../core/page_parts.js";
import { findCards } from "../drivers/cards.js";
import { CARD_TAG, stationPath } from "./stations.js";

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

/** Return `{element, show(events)}`: refused cards and the reasons, hidden while there are none. Each event has its `node`. */
export function refusedCards({ withStation }) {
  const registered = new Set();
  const asked = new Set();
  let shown = [];
  async function findRegistered() {
    const tags = shown
      .filter(({ code, id_tag: card }) => code === "unknown" && CARD_TAG.test(card ?? "") && !asked.has(card))
      .map(({ id_tag: card }) => card);
    if (tags.length === 0) return;
    for (const card of tags) asked.add(card);
    const { cards } = await findCards({ tags });
    for (const card of cards) if (!card.differs) registered.add(card.id_tag);
    table.show(shown);
  }
  async function register(card) {
    if (await (await import("../drivers/card_dialogs.js")).registerCard(card)) registered.add(card);
    show(shown);
  }
  const remedy = ({ code, id_tag: card }) => {
    if (card === null) return "";
    if (code === "unknown" && registered.has(card)) return tag(t("stations.registered"), "good");
    if (code === "unknown")
      return actionButton(t("stations.register"), () => register(card), {
        "aria-label": `${t("stations.register")} ${card}`,
      });
    return ["blocked", "expired", "invalid", "driver-blocked"].includes(code)
      ? linkTo(address("cards", null, { card }), t("stations.open_card"))
      : "";
  };
  const columns = [
    tableColumn("stations.card", ({ id_tag: card }) => card ?? t("stations.hidden_card")),
    tableColumn("stations.why", (event) => twoLines(whyRefused(event), place(event)), { wide: true }),
    withStation &&
      tableColumn("stations.station", ({ station_id: id, node }) => linkTo(address("stations", id, { node }), id)),
    tableColumn("stations.when", when),
    { label: "", cell: remedy },
  ];
  const table = dataTable({
    label: t("stations.refused"),
    columns: columns.filter(Boolean),
    key: ({ node, id }) => `${node} ${id}`,
  });
  const element = section(t("stations.refused"), {}, table.element);
  element.hidden = true;
  table.element.classList.add("station-events");
  function show(events) {
    shown = events;
    element.hidden = events.length === 0;
    table.show(events);
    findRegistered().catch(() => {}); // "Register" stays, and asks before it changes a known card
  }
  return { element, show };
}

/** Return `{element, read()}`: a station's events, newest first. `read` throws. */
export function stationHistory(station, query) {
  let events = [];
  const columns = [
    tableColumn("stations.what", what),
    tableColumn("stations.kind", ({ kind }) => tag(tOrNull(`event_kind.${kind}`) ?? kind, KINDS[kind])),
    tableColumn("stations.when", when),
  ];
  const table = dataTable({
    label: t("stations.history"),
    columns,
    key: ({ id }) => id,
    empty: t("stations.no_events"),
  });
  table.element.classList.add("station-events");
  const options = [["", t("stations.all")], ...Object.keys(KINDS).map((kind) => [kind, t(`event_kind.${kind}`)])];
  const filters = filterBar(
    [{ name: "kind", label: t("stations.kind"), options }],
    { kind: Object.hasOwn(KINDS, query.kind) ? query.kind : "" },
    () => {
      events = [];
      read().catch(() => {}); // the page's next poll says why
    },
  );
  const older = olderButton(() => read(events.at(-1).id));

  async function read(cursor = null) {
    const { kind } = filters.values();
    const { items, next_cursor: next } = await get(stationPath(station, "/events", { kind, cursor, limit: PAGE }));
    if (kind !== filters.values().kind) return;
    const joins = events.some(({ id }) => id === items.at(-1)?.id);
    if (cursor !== null || !joins) older.hidden = next === null;
    events =
      cursor !== null
        ? [...events, ...items]
        : joins
          ? [...items, ...events.filter(({ id }) => id < items.at(-1).id)]
          : items;
    table.show(events);
  }

  return { element: section(t("stations.history"), {}, filters.element, table.element, older), read };
}

/** Return `{element, read()}`: the share of the time for which a station was connected while its node ran. `read` throws. */
export function stationUptime(station) {
  const figures = PERIODS.map((name) => figureTile(t(`stations.${name}`)));
  const note = smallText();
  async function read() {
    const periods = await get(stationPath(station, "/uptime"));
    PERIODS.forEach((name, at) => {
      const { online_ms: online, offline_ms: offline, node_down_ms: down } = periods[name];
      const share =
        online + offline === 0 ? "–" : `${decimal(Math.floor((1000 * online) / (online + offline)) / 10, 1)} %`;
      const parts = [
        offline > 0 && t("stations.offline_for", { span: brief(offline) }),
        down > 0 && t("stations.down_for", { span: brief(down) }),
      ];
      figures[at].show(share, joinFacts(parts));
    });
    setChildren(note, t("stations.uptime_note", { since: moment(periods.month.from_ms) }));
  }
  return { element: section(t("stations.uptime"), {}, tiles(figures), note), read };
}
