// The nodes and the broker: a diagram of their traffic, and a table of their state.

import { h, s, setChildren, setProp, setText } from "./elements.js";
import { counted, duration, number, sum } from "./words.js";

const WIDTH = 420;
const HEIGHT = 200;
const BOX = { width: 84, height: 34 };
const NAME_LENGTH_MAX = 11;
const FLOWING = ["up", "cut off", "silent"];
const COLUMNS = ["Node", "State", "Most requests at once for one point", "Gossip per second", "View of others"];

/** Return `{element, show}`. `urls` has the address of each node that still runs. */
export function createNetwork({ rows, frame_s, urls = {} }) {
  const broker = { x: WIDTH / 2, y: rows.length === 3 ? 0.56 * HEIGHT : HEIGHT / 2 };
  const positions = rows.map((_, row) => positionOf(row, rows.length));
  const label = "Traffic between the nodes and the broker";
  const picture = s("svg", {
    class: "watch-network",
    viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
    role: "img",
    "aria-label": label,
  });
  const legend = h("ul", { class: "watch-legend" });
  const cells = rows.map(() => COLUMNS.slice(1).map(() => h("td")));
  const nameOf = (name) => (urls[name] ? h("a", { href: `${urls[name]}/docs`, target: "_blank" }, name) : name);
  const titles = COLUMNS.map((title) => h("th", { scope: "col" }, title));
  const lines = rows.map((name, row) => h("tr", {}, h("th", { scope: "row" }, nameOf(name)), cells[row]));
  const table = h("table", {}, h("thead", {}, h("tr", {}, titles)), h("tbody", {}, lines));

  function drawDiagram(recent) {
    const frame = recent.at(-1);
    const gossipOf = ({ gossip, state }) => (gossip && FLOWING.includes(state) ? sum(gossip, Number) : 0);
    const gossip = frame.nodes.map((node, row) => link(positions[row], broker, gossipOf(node), "watch-gossip"));
    const between = frame.forwarded.filter(([asked, owner]) => asked !== owner);
    setChildren(
      picture,
      gossip,
      between.map(([asked, owner, count]) =>
        link(positions[asked], positions[owner], count / frame_s, "watch-forward"),
      ),
      frame.nodes.map((node, row) => box(positions[row], rows[row], node.state)),
      box(broker, "broker", frame.broker),
    );
    const forwarded = sum(frame.forwarded, ([, , count]) => count) / frame_s;
    const isGossipKnown = recent.some(({ nodes }) => nodes.some((node) => node.gossip));
    setChildren(
      legend,
      legendEntry("watch-forward", `${counted(forwarded, "request", "requests")}/s forwarded to a point's node`),
      legendEntry("watch-gossip", isGossipKnown ? "gossip" : "gossip wasn't measured"),
    );
  }

  /** Return a line whose width grows with a rate. Two nodes alone are joined by an arc around the broker. */
  function link(from, to, perSecond, look) {
    const bend = to !== broker && rows.length === 2 ? (to.x - from.x) / 3 : 0;
    const d = `M${from.x} ${from.y}Q${(from.x + to.x) / 2} ${(from.y + to.y) / 2 - bend} ${to.x} ${to.y}`;
    return perSecond > 0 && s("path", { d, class: look, "stroke-width": 1.2 + Math.log1p(perSecond) });
  }

  /** Draw the last of some recent frames. Not every frame has a reading of each view, so the latest reading counts. */
  function show(recent) {
    const frame = recent.at(-1);
    drawDiagram(recent);
    for (const [row, node] of frame.nodes.entries()) {
      const [state, contended, gossip, view] = cells[row];
      const behindMs = recent.map(({ nodes }) => nodes[row].behind_ms).findLast((ms) => ms !== null);
      const points = node.contended.map(([point, requests]) => `${requests} for ${point.replace(`${rows[row]}.`, "")}`);
      const runs = FLOWING.includes(node.state);
      setText(state, node.state);
      setProp(state, "data-state", node.state);
      setText(contended, points.join(", ") || "–");
      setText(
        gossip,
        runs && node.gossip ? `${number(node.gossip[0])}\u00a0out, ${number(node.gossip[1])}\u00a0in` : "–",
      );
      setText(view, runs ? viewWords(behindMs, node.state, frame.broker) : "–");
    }
  }

  return { element: h("div", {}, picture, legend, table), show };
}

/** Describe a node's view. A reading without a lag proves nothing while gossip may not reach the node. */
function viewWords(behindMs, state, broker) {
  if (behindMs > 0) return `${duration(behindMs / 1000)} behind`;
  if (!FLOWING.includes(broker)) return "not updated";
  return behindMs === 0 && state === "up" && broker === "up" ? "current" : "–";
}

/** Return the position of a row's box, on an ellipse around the broker. */
function positionOf(row, rows) {
  const angle = 2 * Math.PI * (row / rows - (rows <= 2 ? 0.25 : 0));
  const down = rows === 3 && row > 0 ? 1 : -Math.cos(angle);
  return {
    x: (WIDTH + (WIDTH - BOX.width - 4) * Math.sin(angle)) / 2,
    y: (HEIGHT + (HEIGHT - BOX.height - 4) * down) / 2,
  };
}

function box({ x, y }, name, state) {
  const short = name.length > NAME_LENGTH_MAX ? `${name.slice(0, NAME_LENGTH_MAX - 1)}…` : name;
  return s(
    "g",
    { class: "watch-host", "data-state": state, transform: `translate(${x} ${y})` },
    s("rect", { ...BOX, x: -BOX.width / 2, y: -BOX.height / 2, rx: name === "broker" ? 17 : 5 }),
    s("text", { y: state === "up" ? 4 : -2 }, short),
    state !== "up" && s("text", { y: 12 }, state),
  );
}

function legendEntry(look, text) {
  const line = s("path", { d: "M0 9h18", class: look, "stroke-width": 3 });
  return h("li", {}, s("svg", { viewBox: "0 0 18 18", "aria-hidden": "true" }, line), text);
}
