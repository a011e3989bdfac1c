// Operator's page of the network's servers: whether each runs, and what is missing if it doesn't.

import { h } from "preact";
import { ago, joinFacts, joinWords } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { now } from "../core/server_time.js";
import { cardBody, disclosure, stack } from "../core/ui/elements.js";
import { factList, PageHeader, tag } from "../core/ui/page_parts.js";
import { useNodes } from "./parts/nodes.js";

const KINDS = { ALIVE: "good", SUSPECT: "warn", DEAD: "bad", FORKED: "bad" };

/** The page. */
export function View() {
  const { all, data } = useNodes();
  const running = all.filter(({ state }) => state === "ALIVE").length;
  const summary = t(running === all.length ? "servers.all" : "servers.some", { n: all.length, running });
  const lead = h("span", { role: "status" }, data === null ? t("loading") : summary);
  const cards = all.map((node) => h(ServerCard, { key: node.id, node }));
  return [h(PageHeader, { title: t("page.servers"), lead }), h("ul", { class: "nodes servers" }, cards)];
}

function ServerCard({ node }) {
  const { state, broker } = node;
  const title = h("h2", {}, joinFacts([node.company, node.id]));
  const translated = tOrNull(`reason.${node.reason_code}`, { ...node.reason_values, detail: node.reason });
  const reason = node.reason_values?.refusal ? t("servers.refusal", node.reason_values) : (translated ?? node.reason);
  const brokerTrouble = broker?.refused ?? (broker?.connected === false && "away");
  const overview = stack(
    h("div", { class: "line" }, title, tag(tOrNull(`node.${state}`) ?? state, KINDS[state])),
    h("p", { class: "reason" }, joinWords([reason, tOrNull(`servers.${state}`)])),
    brokerTrouble && h("p", { class: "note bad" }, tOrNull(`broker.${brokerTrouble}`, broker) ?? broker.detail),
    serverFacts(node),
  );
  const details = factList([node.url && [t("servers.url"), node.url], [t("servers.starts"), node.epoch]]);
  return h(
    "li",
    { class: "card node", "data-state": state },
    cardBody(overview, disclosure(t("servers.details"), details)),
  );
}

function serverFacts({ self, state, points, points_seen: seen, heard_ms: heardMs, lag }) {
  const copyText = () => (lag.events === 0 ? t("servers.current") : t("servers.behind", { n: lag.events }));
  return factList([
    [t("servers.points"), seen < points ? t("servers.points_seen", { seen, all: points }) : points],
    !self && Number.isFinite(heardMs) && [t("servers.heard"), ago(now() - heardMs)],
    !self && state === "ALIVE" && [t("servers.copy"), copyText()],
  ]);
}
