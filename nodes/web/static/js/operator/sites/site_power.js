// How a site shares its power: the figures, the last minutes, the share of each point and circuit, and the problems.

import { h } from "preact";
import { get } from "../../core/api.js";
import { decimal, joinFacts, power } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { nameOfPoint } from "../../core/point_store.js";
import { caption, disclosure, smallText } from "../../core/ui/elements.js";
import { icon } from "../../core/ui/icons.js";
import { addSample, PowerChart, SERIES } from "./power_chart.js";

export const amperes = (value) => `${decimal(value, Number.isInteger(value) ? 0 : 1)} A`;

/** Resolve to the state of a site's power, with its `samples` for the chart. The last sample has the present figures. */
export async function readPower(siteId) {
  const state = await get(`/v1/sites/${siteId}/power`);
  const granted = state.points.reduce((sum, point) => sum + point.granted_w, 0);
  const lacksReading = (point) => point.session_id !== null && point.measured_w === null;
  const measured = state.measured_w === 0 && state.points.some(lacksReading) ? null : state.measured_w;
  return { ...state, samples: addSample(siteId, { atMs: state.as_of_ms, limit: state.limit_w, granted, measured }) };
}

/** The problems of a state, which is null until it is read. The node's own texts are English. */
export function PowerProblems({ state }) {
  function problem({ point_id: id, text }) {
    const point = state.points.find((each) => each.point_id === id);
    const kind = point?.station_id === null ? "no_station" : point?.state;
    const own = point && tOrNull(`site_problem.${kind}`, { name: nameOfPoint(id), power: power(point.max_power_w) });
    const key = id ?? text.replaceAll(/[\d,]+ W/g, ""); // a problem whose figures change stays the same problem
    return h("li", { key, class: "note bad" }, icon("warn"), h("p", { lang: own ? null : "en" }, own ?? text));
  }
  return h("ul", { class: "cards", "aria-live": "polite" }, state?.problems.map(problem));
}

/** The figures and the shares of a state, which is null until it is read. The children stand below the chart. */
export function PowerShares({ site, state, children }) {
  const { samples = [], points = [], circuits = [], problems = [], reason } = state ?? {};
  function figure(name) {
    const watts = samples.at(-1)?.[name] ?? null;
    return h("div", { class: name }, h("dt", {}, t(`site.${name}`)), h("dd", {}, watts === null ? "–" : power(watts)));
  }
  const overview = [
    h("dl", { class: "figures" }, SERIES.map(figure)),
    h("p", { class: "small", role: "status" }, tOrNull(`site_reason.${reason}`)),
    h(PowerChart, { samples }),
    smallText(t("site.lag")),
    children,
  ];
  const list = (label, rows) => h("ul", { class: "shares", tabindex: 0, "aria-label": label }, rows);
  const pointRows = points.map((point) => pointShare(point, problems));
  const circuitRows = circuits.map((circuit) => circuitShare(circuit, site.voltage_v));
  const wiring = circuits.length > 1 && disclosure(t("site.wiring"), list(t("site.wiring"), circuitRows));
  return h(
    "div",
    { class: "live" },
    h("div", {}, overview),
    h("div", {}, list(t("operator.points"), pointRows), wiring),
  );
}

function pointShare(point, problems) {
  const { point_id: id, granted_w: grantedW, measured_w: measuredW, max_power_w: mostW } = point;
  const hasProblem = problems.some((problem) => problem.point_id === id);
  const state = point.state === "UNMANAGED" && !hasProblem ? "NEW" : point.state;
  const held = point.counted_w > 0 && t("site.held", { power: power(point.counted_w) });
  const text = joinFacts([
    point.session_id === null ? held : t("site.share", { granted: power(grantedW), most: power(mostW) }),
    measuredW !== null && t("site.taken", { measured: power(measuredW) }),
    point.state !== "UNMANAGED" && !hasProblem && tOrNull(`share.${point.reason}`),
  ]);
  const content = share(nameOfPoint(id), tOrNull(`site_state.${state}`) ?? state, text, { grantedW, measuredW, mostW });
  return h("li", { "data-state": hasProblem ? "PROBLEM" : state }, content);
}

function circuitShare({ name, phase, limit_w: mostW, counted_w: grantedW, measured_w: measuredW }, voltageV) {
  const amount = (watts) => (phase === null ? power(watts) : amperes(watts / voltageV));
  const text = t("site.counted", { counted: amount(grantedW), limit: amount(mostW), measured: amount(measuredW) });
  return h("li", {}, share(joinFacts([name ?? t("site.connection"), phase]), "", text, { grantedW, measuredW, mostW }));
}

function share(name, state, text, { grantedW, measuredW, mostW }) {
  const bar = (look, watts) =>
    h("i", { class: look, style: { width: `${Math.min(100, (100 * watts) / Math.max(1, mostW))}%` } });
  const bars = h("span", { class: "bars" }, bar("granted", grantedW), bar("measured", measuredW ?? 0));
  return [h("strong", {}, name), h("span", { class: "tag" }, state), bars, caption(text)];
}
