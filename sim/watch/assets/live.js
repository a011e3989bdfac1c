// The live page: the view, fed by the server's events, with buttons that break the network or end the run.

import { h, setChildren, setText } from "../../../nodes/web/static/js/core/dom.js";
import { createView } from "./view.js";
import { duration } from "./words.js";

const SECONDS = [5, 15, 30];
const source = new EventSource("events");
const frames = [];
const status = h("span", { class: "watch-status" });
const reply = h("span", { role: "status" });
const host = h("select", { "aria-label": "Node or broker" });
const secondsOption = (value) => h("option", { value }, `for ${value} s`);
const seconds = h("select", { "aria-label": "Duration of the fault" }, SECONDS.map(secondsOption));
const kill = h("button", { disabled: true, onclick: () => breakHost("kill") }, "Kill");
const freeze = h("button", { disabled: true, onclick: () => breakHost("freeze") }, "Freeze");
const end = h("button", { onclick: () => order("end", {}, "The vehicles are leaving.") }, "End the run");
const faults = h("span", { class: "watch-controls" }, host, kill, freeze, seconds);
let layout = null;
let showFrames = null;

function listen(name, listener, options = {}) {
  source.addEventListener(name, (event) => listener(JSON.parse(event.data)), options);
}

function breakHost(action) {
  order("faults", { action, host: host.value, seconds: Number(seconds.value) }, "");
}

async function order(path, body, confirmation) {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch(path, { method: "POST", headers, body: JSON.stringify(body) });
  setText(reply, response.ok ? confirmation : (await response.json()).detail);
}

function isBroken(name) {
  const frame = frames.at(-1);
  const state = name === "broker" ? frame?.broker : frame?.nodes[layout.rows.indexOf(name)]?.state;
  return ["dead", "starting", "frozen"].includes(state);
}

function begin(given) {
  layout = given;
  host.append(...layout.breakable.map((name) => h("option", {}, name)));
  const controls = [status, reply, layout.breakable.length > 0 && faults, end];
  showFrames = createView(document.getElementById("watch"), layout, controls);
}

function showProgress({ phase, left_s, takes_faults }) {
  const left = left_s >= 1 ? `About ${duration(Math.round(left_s))} left.` : "The last vehicles are finishing.";
  const arrivals = takes_faults ? "" : " No more drivers arrive, so no fault can begin.";
  setText(status, left_s === null ? `The run is ${phase}.` : left + arrivals);
  for (const button of [kill, freeze]) button.disabled = !takes_faults || isBroken(host.value);
  end.disabled = left_s === null;
}

function showVerdict([word, reasons]) {
  const box = h("p", { class: `verdict ${word.toLowerCase()}`, role: "status" }, h("strong", {}, word), `: ${reasons}`);
  document.getElementById("watch").before(box);
}

/** Show the verdict, fetch the report while the server still runs, and offer the copy. */
async function offerReport({ folder, verdict }) {
  if (verdict) showVerdict(verdict);
  for (const control of [faults, end, reply]) control.remove();
  const response = await fetch("report.html");
  const report = await response.blob();
  source.close();
  const link = h("a", { href: URL.createObjectURL(report) }, h("strong", {}, "Open the report"));
  if (response.ok) setChildren(status, "The run has ended. ", link, `, which is also in ${folder}.`);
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
