// Operator's page of the network's servers: whether each runs, and what is missing if it doesn't.

import { cardBody, disclosure, h, keyed, setChildren, setText, stack } from "../core/dom.js";
import { ago } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { factList, pageHeader, tag } from "../core/page_parts.js";
import { now } from "../core/server_time.js";
import { followNodes, nodes } from "./cluster.js";

const KINDS = { ALIVE: "good", SUSPECT: "warn", DEAD: "bad", FORKED: "bad" };

/** Show the page; returns a function that ends it. */
export function view(root) {
  const summary = h("span", { role: "status" }, t("loading"));
  const list = h("ul", { class: "nodes servers" });
  setChildren(root, pageHeader({ title: t("page.servers"), lead: summary }), list);
  return followNodes(() => {
    const running = nodes().filter(({ state }) => state === "ALIVE").length;
    setText(summary, t(running === nodes().length ? "servers.all" : "servers.some", { n: nodes().length, running }));
    keyed(list, nodes(), ({ id }) => id, newCard, fillCard);
  });
}

const newCard = () =>
  h("li", { class: "card node" }, cardBody(stack(), disclosure(t("servers.details"), h("div", {}))));

function fillCard(card, node) {
  const [plain, details] = card.firstChild.children;
  const trouble = node.broker?.refused ?? (node.broker?.connected === false ? "away" : null);
  const effect = tOrNull(`servers.${node.state}`);
  card.dataset.state = node.state;
  setChildren(
    plain,
    h(
      "div",
      { class: "line" },
      h("h2", {}, node.company ? `${node.company} · ${node.id}` : node.id),
      tag(tOrNull(`node.${node.state}`) ?? node.state, KINDS[node.state]),
    ),
    h(
      "p",
      { class: "reason" },
      tOrNull(`reason.${node.reason_code}`, { ...node.reason_values, detail: node.reason }) ?? node.reason,
      effect && ` ${effect}`,
    ),
    trouble !== null && h("p", { class: "note bad" }, tOrNull(`broker.${trouble}`, node.broker) ?? node.broker.detail),
    factList([
      [
        t("servers.points"),
        node.points_seen < node.points
          ? t("servers.points_seen", { seen: node.points_seen, all: node.points })
          : String(node.points),
      ],
      !node.self && Number.isFinite(node.heard_ms) && [t("servers.heard"), ago(now() - node.heard_ms)],
      !node.self &&
        node.state === "ALIVE" && [
          t("servers.copy"),
          node.lag.events === 0 ? t("servers.current") : t("servers.behind", { n: node.lag.events }),
        ],
    ]),
  );
  const facts = factList([node.url && [t("servers.url"), node.url], [t("servers.starts"), String(node.epoch)]]);
  if (!facts.isEqualNode(details.lastChild)) details.lastChild.replaceWith(facts); // otherwise a selection stays
}
