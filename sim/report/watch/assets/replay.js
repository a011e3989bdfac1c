// The replay in a report: the view, with controls to play, to seek and to jump. Nothing moves until the reader plays it.

import { h, setProp, setText } from "./elements.js";
import { createView } from "./view.js";
import { clockOf, noticesOf, number } from "./words.js";

const FRAMES_PER_S = [1, 3, 10, 30];
const replay = JSON.parse(document.getElementById("replay-data").textContent);
const { frames } = replay;
const last = frames.length - 1;
const notices = noticesOf(frames, replay.scale);
const ofKind = (wanted) => notices.filter(({ kind }) => kind === wanted);
const largestFirst = ofKind("race").sort((one, other) => other.drivers - one.drivers);
const targets = { Violations: ofKind("violation"), Faults: ofKind("fault"), "Largest race": largestFirst.slice(0, 1) };
const first = Object.values(targets).flat()[0];
let timer = null;

const speedOption = (rate) => h("option", { value: rate }, `${number(rate * replay.frame_s * replay.scale)}× speed`);
const jumpOption = ({ position, clock, text }) => h("option", { value: position }, `${clock} ${text}`);
const jumpGroup = ([label, group]) => group.length > 0 && h("optgroup", { label }, group.map(jumpOption));

const button = h("button", { onclick: () => (timer === null ? play() : pause()) }, "Play");
const slider = h("input", {
  type: "range",
  max: last,
  "aria-label": "Time",
  oninput: () => seek(slider.valueAsNumber),
});
const speed = h("select", { "aria-label": "Speed" }, FRAMES_PER_S.map(speedOption));
const jump = h(
  "select",
  { "aria-label": "Jump to", hidden: first === undefined, onchange: jumpToChoice },
  h("option", { value: "" }, "Jump to…"),
  Object.entries(targets).map(jumpGroup),
);

function show(position) {
  slider.value = position;
  setProp(slider, "aria-valuetext", clockOf(frames[position].local_s, frames));
  showFrames(frames.slice(0, position + 1));
}

function seek(position) {
  jump.value = "";
  show(position);
}

function jumpToChoice() {
  pause();
  if (jump.value !== "") show(Number(jump.value));
}

function play() {
  seek((slider.valueAsNumber + 1) % frames.length);
  setText(button, "Pause");
  timer = setTimeout(play, 1000 / Number(speed.value));
  if (slider.valueAsNumber === last) pause();
}

function pause() {
  clearTimeout(timer);
  timer = null;
  setText(button, "Play");
}

const fold = /** @type {HTMLDetailsElement} */ (document.getElementById("replay-fold"));
fold.hidden = false;
const showFrames = createView(document.getElementById("watch"), replay, [button, slider, speed, jump]);
speed.value = matchMedia("(prefers-reduced-motion: reduce)").matches ? FRAMES_PER_S[0] : FRAMES_PER_S[1];
slider.value = first?.position ?? Math.floor(last / 2);
// The map and the charts have a size only while the section is open.
fold.addEventListener("toggle", () => (fold.open ? show(slider.valueAsNumber) : pause()));
if (fold.open) show(slider.valueAsNumber);
