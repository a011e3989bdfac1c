// Chart of a site's limit, granted and measured power. Nodes keep no history, so it has what this page has seen.

import { h, s, setProp, setText } from "../../core/dom.js";
import { brief, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";

const SPANS_MS = [60_000, 120_000, 300_000, 600_000]; // the shortest that holds all samples is shown
const GAP_MS = 15_000; // samples farther apart are not joined
const seen = new Map(); // samples by site id

/** Return `{element, add}`. `add(atMs, [limitW, grantedW, measuredW])` adds a sample; null is an unknown value. */
export function powerChart(id) {
  const lines = ["limit", "granted", "measured"].map((name) => s("path", { class: name }));
  const picture = s(
    "svg",
    { viewBox: "0 0 1000 100", preserveAspectRatio: "none", role: "img", "aria-label": t("site.chart_empty") },
    lines[1],
    lines[2],
    lines[0],
  );
  const top = h("span", {});
  const from = h("span", {});
  const element = h(
    "div",
    { class: "chart soft small" },
    top,
    picture,
    h("p", { class: "split" }, from, h("span", {}, t("site.now"))),
  );

  function add(nowMs, watts) {
    const samples = [
      ...(seen.get(id) ?? []).filter(({ atMs }) => nowMs - SPANS_MS.at(-1) <= atMs && atMs < nowMs),
      { atMs: nowMs, watts },
    ];
    seen.set(id, samples);
    const spanMs = SPANS_MS.find((each) => nowMs - each <= samples[0].atMs);
    const peaksW = lines.map((_, at) => Math.max(...samples.map((sample) => sample.watts[at] ?? 0)));
    const stepW = 10 ** Math.floor(Math.log10(Math.max(2000, ...peaksW))) / 2;
    const topW = (Math.floor(Math.max(...peaksW) / stepW) + 1) * stepW;
    const x = (sample) => (1000 - (1000 * (nowMs - sample.atMs)) / spanMs).toFixed(1);
    lines.forEach((line, at) => {
      const steps = samples.slice(1).map((sample, index) => {
        const before = samples[index];
        const y = ({ watts: each }) => (100 - (100 * each[at]) / topW).toFixed(1);
        if (sample.watts[at] === null || before.watts[at] === null || sample.atMs - before.atMs > GAP_MS) return "";
        const isJoined =
          index > 0 && samples[index - 1].watts[at] !== null && before.atMs - samples[index - 1].atMs <= GAP_MS;
        return `${isJoined ? "" : `M${x(before)} ${y(before)}`}H${x(sample)}V${y(sample)}`;
      });
      setProp(line, "d", steps.join(""));
    });
    setText(top, power(topW));
    setText(from, t("ago", { span: brief(spanMs) }));
    setProp(
      picture,
      "aria-label",
      t("site.chart", { span: brief(spanMs), granted: power(peaksW[1]), measured: power(peaksW[2]) }),
    );
  }

  return { element, add };
}
