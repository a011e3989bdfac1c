// Chart of a site's limit, granted and measured power. Nodes keep no history, so it has what this page has seen.

import { h } from "preact";
import { brief, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";

export const SERIES = ["limit", "granted", "measured"];
const SPANS_MS = [60_000, 120_000, 300_000, 600_000]; // the shortest that holds all samples is shown
const GAP_MS = 15_000; // samples farther apart are not joined
const seen = new Map(); // samples by site id

/** Add a sample, which has `atMs` and the watts of each series; null is an unknown value. Returns the site's samples. */
export function addSample(siteId, sample) {
  const isKept = ({ atMs }) => sample.atMs - SPANS_MS.at(-1) <= atMs && atMs < sample.atMs;
  seen.set(siteId, [...(seen.get(siteId) ?? []).filter(isKept), sample]);
  return seen.get(siteId);
}

/** The chart. */
export function PowerChart({ samples }) {
  const hasSamples = samples.length > 0;
  const nowMs = samples.at(-1)?.atMs;
  const spanMs = SPANS_MS.find((each) => nowMs - each <= samples[0]?.atMs);
  const peakOf = (name) => Math.max(0, ...samples.map((sample) => sample[name] ?? 0));
  const topW = roundedUp(Math.max(...SERIES.map(peakOf)));
  const x = (sample) => (1000 - (1000 * (nowMs - sample.atMs)) / spanMs).toFixed(1);
  const y = (watts) => (100 - (100 * watts) / topW).toFixed(1);
  const lines = ["granted", "measured", "limit"].map((name) =>
    h("path", { class: name, d: stepsOf(samples, name, x, y) }),
  );
  const peaks = { span: brief(spanMs), granted: power(peakOf("granted")), measured: power(peakOf("measured")) };
  const label = hasSamples ? t("site.chart", peaks) : t("site.chart_empty");
  return h(
    "div",
    { class: "chart soft small" },
    h("span", {}, hasSamples && power(topW)),
    h("svg", { viewBox: "0 0 1000 100", preserveAspectRatio: "none", role: "img", "aria-label": label }, lines),
    h("p", { class: "split" }, h("span", {}, hasSamples && t("ago", peaks)), h("span", {}, t("site.now"))),
  );
}

/** Return the next round power above a peak. */
function roundedUp(peakW) {
  const stepW = 10 ** Math.floor(Math.log10(Math.max(2000, peakW))) / 2;
  return (Math.floor(peakW / stepW) + 1) * stepW;
}

/** Return the SVG path of a series. An unknown value or a long pause leaves a gap. */
function stepsOf(samples, name, x, y) {
  const isKnown = (sample) => (sample?.[name] ?? null) !== null;
  const isJoined = (before, sample) => isKnown(before) && sample.atMs - before.atMs <= GAP_MS;
  function step(sample, at) {
    if (!isKnown(sample)) return "";
    return isJoined(samples[at - 1], sample) ? `H${x(sample)}V${y(sample[name])}` : `M${x(sample)} ${y(sample[name])}`;
  }
  return samples.map(step).join("");
}
