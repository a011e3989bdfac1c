// The live page: the view, fed by the server's events, with buttons that break the network or end the run.

import { h, setChildren, setText } from "./elements.js";
import { createView } from "./view.js";
import { clockAt, duration } from "./words.js";

const SECONDS = [5, 15, 30];
const VERBS = {
  kill: { accepted: "Killing", begun: "Killed" },
  pause: { accepted: "Pausing", begun: "Paused" },
  end: { accepted: "Ending", begun: "Ended" },
};
const source = new EventSource("events");
const frames = [];
const status = h("span", { class: "watch-status" });
const underWay = h("strong", { class: "watch-alarm" });
const answers = h("span");
const failure = h("span");
const reply = h("p", { class: "watch-reply", role: "status" }, underWay, answers, failure);
const host = h("select", { "aria-label": "Node or broker" });
const secondsOption = (value) => h("option", { value }, `for ${value} s`);
const seconds = h("select", { "aria-label": "Duration of the fault" }, SECONDS.map(secondsOption));
const kill = h("button", { disabled: true, onclick: () => breakHost("kill") }, "Kill");
const pause = h("button", { disabled: true, onclick: () => breakHost("pause") }, "Pause");
const end = h("button", { onclick: () => order("end", {}) }, "End the run");
const faults = h("span", { class: "watch-controls" }, host, kill, pause, seconds);
let showFrames = null;
let scale = 1;

function listen(name, listener, options = {}) {
  source.addEventListener(name, (event) => listener(JSON.parse(event.data)), options);
}

function breakHost(action) {
  order("faults", { action, host: host.value, seconds: Number(seconds.value) });
}

async function order(path, body) {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch(path, { method: "POST", headers, body: JSON.stringify(body) });
  const answer = await response.json();
  setText(failure, response.ok ? "" : answer.detail);
  if (response.ok) showProgress(answer);
}

/** Return the sentence about an order's state. */
function orderWords({ action, host: name, state, refusal, at_s }) {
  const target = name === "broker" ? "the broker" : name || "the run";
  if (state === "refused") {
    const when = frames.length > 0 ? ` at ${clockAt(at_s, frames[0], frames, scale)}` : "";
    return `Didn't ${action} ${target}${when}: ${refusal}.`;
  }
  return `${VERBS[action][state]} ${target}${state === "accepted" ? "…" : "."}`;
}

function begin(layout) {
  scale = layout.scale;
  host.append(...layout.breakable.map((name) => h("option", {}, name)));
  const controls = [status, layout.breakable.length > 0 && faults, end, reply];
  showFrames = createView(document.getElementById("watch"), layout, controls, { namesFaults: false });
}

function showProgress({ phase, left_s, takes_faults, takes_end, faults: lasting, orders }) {
  const left = left_s >= 1 ? `About ${duration(Math.round(left_s))} left.` : "The last vehicles are finishing.";
  const arrivals = takes_faults ? "" : " No more drivers arrive, so no fault can begin.";
  setText(status, left_s === null ? `The run is ${phase}.` : left + arrivals);
  setText(underWay, lasting.length > 0 ? `Under way: ${lasting.join(", ")}.` : "");
  setText(answers, orders.map(orderWords).join(" "));
  for (const button of [kill, pause]) button.disabled = !takes_faults;
  end.disabled = !takes_end;
}

function showVerdict([word, reasons]) {
  const box = h("p", { class: `verdict ${word.toLowerCase()}`, role: "status" }, h("strong", {}, word), `: ${reasons}`);
  document.getElementById("watch").before(box);
}

/** Return a copy of the report that names the neighbouring files without linking to them, as a copy has no folder. */
function copyOf(html) {
  const copy = new DOMParser().parseFromString(html, "text/html");
  for (const link of copy.querySelectorAll("a[href]:not([href^='#'])")) link.replaceWith(...link.childNodes);
  return new Blob(["<!doctype html>", copy.documentElement.outerHTML], { type: "text/html" });
}

/** Show the verdict, fetch the report while the server still runs, and offer the copy. */
async function offerReport({ path, tables, verdict }) {
  if (verdict) showVerdict(verdict);
  for (const control of [faults, end, reply]) control.remove();
  const response = await fetch("report.html");
  const report = copyOf(await response.text());
  source.close();
  // The copy's address is valid only while this page is open, so the report gets a tab of its own.
  const link = h("a", { href: URL.createObjectURL(report), target: "_blank" }, h("strong", {}, "Open the report"));
  const where = `, which is saved as ${path}. Its tables are in ${tables}.`;
  if (response.ok) setChildren(status, "The run has ended. ", link, where);
  else setText(status, "The run has ended without a report. The terminal says why.");
}

listen("layout", begin, { once: true });
listen("frames", (more) => {
  frames.push(...more);
  showFrames(frames);
});
listen("progress", showProgress);
listen("end", offerReport, { once: true });
source.addEventListener("error", () => setText(status, "The run doesn't answer. See the terminal."));
