// Page for operators: the nodes' state, sites, charging stations and cards, the points' prices and maintenance, and new points.

import { get } from "./api.js";
import { cardList } from "./card_list.js";
import { connection, onConnection } from "./connection.js";
import { h, keyed, setChildren, setText } from "./dom.js";
import { onEvent } from "./event_stream.js";
import { matches } from "./filters.js";
import { ago } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { icon } from "./icons.js";
import { mayManage } from "./identity.js";
import { fillRow, newRow } from "./operator_row.js";
import { pointForm } from "./point_form.js";
import { onPoints, points, storePoint } from "./point_store.js";
import { now } from "./server_time.js";
import { siteList } from "./site_list.js";
import { stationList } from "./station_list.js";
import { toast } from "./toast.js";

const POLL_MS = 5_000;
const ROWS_MOST = 200;
let searched = "";

/** Show the page; returns a function that ends it. */
export function operatorView(place) {
  let nodes = [];
  let readMs = null;
  const nodeList = h("ul", { class: "nodes" });
  const rows = h("tbody", { role: "rowgroup" });
  const count = h("p", { class: "soft small", role: "status" });
  const search = h("input", { type: "search", placeholder: t("filter.text"), "aria-label": t("filter.text"), value: searched, oninput: () => { searched = search.value.trim(); drawRows(); } });
  const columns = ["point", "node", "power", "price", "service"].map((name) => h("th", { scope: "col", role: "columnheader" }, t(`operator.${name}`)));
  const table = h("table", { class: "table", role: "table" }, h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, columns)), rows); // explicit roles: on phones, CSS shows the rows as cards, which removes the implicit ones
  const form = pointForm({ nodes: () => nodes.map(({ id }) => id).filter(mayManage), onCreated: (point) => { storePoint(point); toast(t("operator.created", { name: point.name })); } });
  const cards = cardList({ present, down });
  const stations = stationList({ cards: cards.cards, down });
  const sites = siteList({ down });
  setChildren(
    place,
    h(
      "div",
      { class: "page wide" },
      h("div", { class: "split" }, h("h1", { tabindex: -1 }, t("operator.title")), h("div", { class: "buttons" }, h("a", { class: "button", href: "#/operator/tariffs" }, t("operator.tariffs")), receiptSearch())),
      h("section", { "aria-labelledby": "op-nodes" }, h("h2", { id: "op-nodes" }, t("operator.nodes")), nodeList),
      sites.element,
      stations.element,
      h("section", { "aria-labelledby": "op-points" }, h("div", { class: "split" }, h("h2", { id: "op-points" }, t("operator.points")), h("div", { class: "search" }, icon("search"), search)), h("div", { class: "scrolls", tabindex: 0, role: "group", "aria-label": t("operator.points") }, table), count),
      h("section", { "aria-labelledby": "op-new" }, h("h2", { id: "op-new" }, t("operator.new")), form.element),
      cards.element,
    ),
  );

  function drawNodes() {
    keyed(nodeList, nodes, ({ id }) => id, () => h("li", { class: "card node" }, h("div", { class: "body" }, h("p", { class: "line" }, h("strong", {}), h("span", { class: "tag state" })), h("p", { class: "reason" }), h("dl", { class: "figures" }, ["points", "heard", "lag"].map((name) => h("div", {}, h("dt", {}, t(`operator.${name}`)), h("dd", {})))), h("p", { class: "soft small mono" }), h("p", { class: "note bad" }))), fillNode);
  }

  function fillNode(element, node) {
    const [line, reason, figures, address, broker] = element.firstChild.children;
    const [count, heard, lag] = [...figures.children].map((each) => each.lastChild);
    element.dataset.state = connection.state === "away" ? "UNKNOWN" : node.state;
    setText(line.firstChild, node.id);
    setText(line.lastChild, tOrNull(`node.${node.state}`) ?? node.state);
    setText(reason, tOrNull(`reason.${node.reason_code}`, { ...node.reason_values, detail: node.reason }) ?? node.reason);
    setText(count, node.points_seen < node.points ? `${node.points_seen} / ${node.points}` : String(node.points));
    setText(heard, node.self ? ago(now() - (readMs ?? now())) : ago(now() - node.heard_ms));
    setText(lag, node.lag.events === 0 ? t("operator.no_lag") : t("operator.events", { n: node.lag.events }));
    setText(address, `${node.url ?? ""} · ${t("operator.epoch", { epoch: node.epoch })}`);
    const trouble = node.broker?.refused ?? (node.broker?.connected === false ? "away" : null);
    broker.hidden = trouble === null;
    setText(broker, trouble === null ? "" : (tOrNull(`broker.${trouble}`, node.broker) ?? node.broker.detail));
  }

  function drawRows() {
    const all = [...points.all()].filter((point) => mayManage(point.node) && matches(point, searched)).sort((a, b) => a.id.localeCompare(b.id, undefined, { numeric: true }));
    setText(count, all.length === 0 ? t(!points.isLoaded ? "list.loading" : searched === "" ? "operator.empty" : "operator.none") : all.length > ROWS_MOST ? t("operator.most", { shown: ROWS_MOST, all: all.length }) : "");
    keyed(rows, all.slice(0, ROWS_MOST), ({ id }) => id, newRow, fillRow);
  }

  async function readNodes() {
    try {
      ({ items: nodes } = await get("/v1/nodes"));
      readMs = now();
      form.offer();
      stations.read(present());
      sites.read(present());
    } catch {
      // the connection's state is shown elsewhere
    }
    drawNodes();
  }

  /** Return the ids of the nodes that can be asked. */
  function present() {
    return nodes.filter(({ state }) => ["ALIVE", "SUSPECT"].includes(state)).map(({ id }) => id);
  }

  /** Return the ids of the nodes that have crashed, whose stations and cards are missing. */
  function down() {
    return nodes.filter(({ id, state }) => state === "DEAD" && mayManage(id)).map(({ id }) => id);
  }

  const unsubscribes = [onPoints(() => { drawRows(); stations.draw(); }), onConnection(({ state }) => (state === "live" ? readNodes() : drawNodes())), onEvent(({ type }) => /^node\.(state|birth|death)$/.test(type) && readNodes())];
  const timer = setInterval(() => (connection.state === "away" ? drawNodes() : readNodes()), POLL_MS);
  readNodes().then(cards.read);
  drawRows();
  return () => {
    clearInterval(timer);
    sites.end();
    unsubscribes.forEach((end) => end());
  };
}

/** Return the form that opens a receipt by its number. */
function receiptSearch() {
  const number = h("input", { required: true, pattern: "\\s*[A-Za-z0-9\\-]+\\.[Bb][0-9]+\\s*", title: t("receipt.number_rule"), placeholder: t("receipt.number"), "aria-label": t("receipt.number"), autocapitalize: "none", spellcheck: "false", size: 16 });
  function open(event) {
    event.preventDefault();
    location.hash = `#/receipt/${number.value.trim().toLowerCase()}`;
  }
  return h("form", { class: "inline", onsubmit: open }, number, h("button", { type: "submit" }, t("receipt.open")));
}
