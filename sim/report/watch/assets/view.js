// The view of a run at one frame. The live page and the replay differ only in their controls.

import { createChart } from "./charts.js";
import { h, setChildren, setText } from "./elements.js";
import { CHARGING, createMap, DOUBLE_BOOKED, WAITING } from "./map.js";
import { createNetwork } from "./network.js";
import { clockOf, counted, duration, noticesOf, number, sum } from "./words.js";

const RECENT_FRAMES = 3;
const NOTICES_MAX = 5;
const OUTCOMES = { accepted: "accepted", refused: "refused", unavailable: "unavailable", unknown: "unknown" };
const PERCENTILES = { p50: "neutral-1", p95: "heat-3", p99: "heat-5" };
const TOTALS = { requests: "Requests", errors: "Errors", races: "Races", granted: "Reservations granted" };
const UNUSED = [0, 0, 0, 0, 0];

/**
 * Fill `root` with the view. Return a function that shows the last of the frames that it gets.
 * Without `namesFaults`, the top line leaves out the frame's faults, which may be over when a live page gets the frame.
 */
export function createView(root, layout, controls, { namesFaults = true } = {}) {
  const clock = h("strong", { class: "watch-clock" });
  const alarm = h("strong", { class: "watch-alarm" });
  const summary = h("span");
  const runningTotals = h("dl", { class: "watch-totals", "aria-label": "Totals since the start" });
  const map = createMap(layout.places);
  const network = createNetwork(layout);
  const requests = createChart("Requests per second by outcome", OUTCOMES);
  const latency = createChart("Percentiles of the latency", PERCENTILES);
  const kind = h("select", { "aria-label": "Kind of request", onchange: draw }, h("option", {}, "reserve"));
  const notices = h("ol", { class: "watch-notices" });
  const panel = (title, content) => h("div", {}, h("p", { class: "watch-title" }, title), content);
  let frames = [];

  function draw() {
    if (frames.length === 0) return;
    const frame = frames.at(-1);
    const recent = frames.slice(-RECENT_FRAMES);
    const counts = countsByPlace(layout.places, frames);
    const totals = UNUSED.map((_, use) => sum(counts, (ofPlace) => ofPlace[use]));
    setText(clock, clockOf(frame.local_s, frames));
    setText(alarm, troubles(layout.rows, frame, totals, namesFaults).join(" "));
    const charging = counted(totals[CHARGING], "vehicle charges", "vehicles charge");
    const waiting = counted(totals[WAITING], "driver waits", "drivers wait");
    const isInUse = totals[CHARGING] + totals[WAITING] > 0;
    setText(summary, isInUse ? `${charging}, and ${waiting} for a taken point.` : "");
    setChildren(runningTotals, totalEntries(frame.totals));
    const recentNotices = recent.flatMap((earlier) => earlier.notices);
    map.show(counts, totals, frame.nodes, recentNotices);
    network.show(recent);
    offerKinds();
    requests.show(frames, ({ outcomes }) => outcomes.map((count) => count / layout.frame_s));
    latency.show(frames, ({ latency_ms }) => latency_ms[kind.value]);
    setChildren(notices, latestNotices(noticesOf(frames, layout.scale)));
  }

  function offerKinds() {
    const offered = [...kind.options].map((option) => option.value);
    for (const name of new Set(frames.flatMap((frame) => Object.keys(frame.latency_ms))))
      if (!offered.includes(name)) kind.append(h("option", {}, name));
  }

  setChildren(
    root,
    h("p", { class: "watch-now" }, clock, h("span", {}, alarm, " ", summary)),
    h("div", { class: "watch-controls" }, controls),
    runningTotals,
    h(
      "div",
      { class: "watch-panels" },
      panel("Charging points", map.element),
      panel(`Nodes and broker, in the last ${duration(layout.frame_s)}`, network.element),
    ),
    h(
      "div",
      { class: "watch-panels" },
      panel("Requests per second", requests.element),
      panel(["Latency in ms of ", kind], latency.element),
      panel("Latest events", notices),
    ),
  );
  window.addEventListener("resize", draw);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);
  return (framesSoFar) => {
    frames = framesSoFar;
    draw();
  };
}

function totalEntries(totals) {
  const entry = ([name, title]) => h("div", {}, h("dt", {}, title), h("dd", {}, number(totals[name])));
  return Object.entries(TOTALS).map(entry);
}

/** Return the counts of each place after the last frame. A frame has only the places that have changed. */
function countsByPlace(places, frames) {
  const counts = places.map(() => UNUSED);
  for (const frame of frames) for (const [place, ...changed] of frame.places) counts[place] = changed;
  return counts;
}

/** Return the sentences about what is wrong in a frame. */
function troubles(rows, frame, totals, namesFaults) {
  const hosts = [...frame.nodes.map(({ state }, row) => [rows[row], state]), ["The broker", frame.broker]];
  const isNamed = ([, state]) => (namesFaults ? state !== "up" : state === "silent");
  const sentences = hosts.filter(isNamed).map(([name, state]) => `${name} is ${state}.`);
  if (namesFaults && frame.faults.length > sentences.length) sentences.push(`Faults: ${frame.faults.join(", ")}.`);
  if (totals[DOUBLE_BOOKED] > 0)
    sentences.unshift(`${counted(totals[DOUBLE_BOOKED], "point is", "points are")} double-booked.`);
  return sentences;
}

/** Return the items of the list of events, newest first. Races don't push out the latest fault or violation. */
function latestNotices(notices) {
  const all = notices.toReversed();
  const kept = all.filter(({ kind }) => kind !== "race").slice(0, 2);
  const shown = new Set([...new Set([...kept, ...all])].slice(0, NOTICES_MAX));
  if (shown.size === 0) return h("li", {}, "There has been no race and no fault yet.");
  return all
    .filter((notice) => shown.has(notice))
    .map(({ kind, clock, text }) => h("li", { "data-kind": kind }, h("small", {}, clock), text));
}
