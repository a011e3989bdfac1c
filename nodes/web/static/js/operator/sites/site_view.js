// A site as it shares its power: its limit, the last minutes, its points and problems, and temporary limits.

import { readLimit } from "../../core/amounts.js";
import { call, get } from "../../core/api.js";
import { askForFields, confirm } from "../../core/dialog.js";
import {
  actionButton,
  buttonRow,
  caption,
  disclosure,
  errorText,
  h,
  keyed,
  linkButton,
  setProp,
  setText,
  smallText,
} from "../../core/dom.js";
import { formField } from "../../core/form_field.js";
import { decimal, duration, joinFacts, power, windowText } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { address } from "../../core/page_parts.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explain, toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { zoneOf } from "../../core/zones.js";
import { powerChart } from "./power_chart.js";
import { checkSite } from "./site_check.js";

const POLL_MS = 2_000;
const LIMIT_NAME = "operator"; // a grid limit replaces that of the same name, and no other
const LIMIT_MINUTES = [15, 30, 60, 120, 240, 480, 1440];

/** Return `{id, element, show, read, end}`. `show(site)` takes a new definition. `onGone()` is called when the site has been deleted. */
export function siteView(site, { onEdit, onGone }) {
  const path = `/v1/sites/${site.id}`;
  let state = null;
  let isReading = false;
  const title = h("h3", {});
  const facts = smallText();
  const figures = h(
    "dl",
    { class: "figures" },
    ["limit", "granted", "measured"].map((name) =>
      h("div", { class: name }, h("dt", {}, t(`site.${name}`)), h("dd", {}, "–")),
    ),
  );
  const why = h("p", { class: "small", role: "status" });
  const failure = errorText();
  const problems = h("ul", { class: "cards", "aria-live": "polite" });
  const limits = h("ul", { class: "unassigned" });
  const chart = powerChart(site.id);
  const pointRows = h("ul", { class: "shares", tabindex: 0, "aria-label": t("operator.points") });
  const circuitRows = h("ul", { class: "shares", tabindex: 0, "aria-label": t("site.wiring") });
  const circuits = disclosure(t("site.wiring"), circuitRows);
  const lower = actionButton(t("site.lower"), askForLimit);
  const check = actionButton(t("check.title"), () => checkSite(site));
  const live = h(
    "div",
    { class: "live" },
    h("div", {}, figures, why, chart.element, smallText(t("site.lag")), limits),
    h("div", {}, pointRows, circuits),
  );
  const hasLimit = () => site.limit_a !== null || site.limit_w !== null;
  const element = h(
    "article",
    { class: "card site body" },
    h("div", {}, title, facts),
    failure,
    problems,
    live,
    buttonRow(
      h("a", { class: "button", href: address("reservations", null, { site: site.id }) }, t("page.reservations")),
      lower,
      check,
      actionButton(t("site.change"), () => onEdit(site)),
      actionButton(t("station.delete"), remove),
    ),
  );

  async function read() {
    if (isReading || document.hidden || !hasLimit()) return;
    isReading = true;
    try {
      const before = state;
      state = await get(`${path}/power`);
      if (before !== null && before.reason !== state.reason) show(await get(path)); // somebody else may have set a limit
      setText(failure, "");
      draw();
    } catch (error) {
      if (error.kind === "unknown-site") onGone();
      else setText(failure, `${explain(error)} ${t("site.stale")}`);
    }
    isReading = false;
  }

  function show(next) {
    site = next;
    setText(title, site.name);
    const rating = [
      site.limit_a !== null && `${amperes(site.limit_a)} (${site.voltage_v} V)`,
      site.limit_w !== null && power(site.limit_w),
    ];
    const scheduler = tOrNull(`scheduler.${site.scheduler}`) ?? site.scheduler;
    const sharing = hasLimit() ? scheduler : t("site.no_limit", { n: site.points.length });
    setText(facts, joinFacts([...rating, sharing, site.id]));
    for (const part of [failure, problems, live, lower, check]) part.hidden = !hasLimit();
    keyed(
      limits,
      site.grid_limits.filter(({ end_ms: endMs }) => endMs > now()),
      ({ name }) => name,
      ({ name }) =>
        h(
          "li",
          { class: "small" },
          h("span", {}),
          linkButton(t("site.lift"), () => lift(name)),
        ),
      (row, limit) => {
        const amount = [
          limit.limit_w !== null && power(limit.limit_w),
          limit.limit_a !== null && amperes(limit.limit_a),
        ]
          .filter(Boolean)
          .join(", ");
        const text =
          t("site.lowered", { amount, when: windowText(limit.start_ms, limit.end_ms, zoneOf(site)) }) +
          (limit.name === LIMIT_NAME ? "" : ` (${limit.name})`);
        setText(row.firstChild, text);
        setProp(row.lastChild, "aria-label", `${t("site.lift")}: ${text}`);
      },
    );
  }

  function draw() {
    const grantedW = state.points.reduce((sum, point) => sum + point.granted_w, 0);
    const isUnmeasured =
      state.measured_w === 0 && state.points.some((point) => point.session_id !== null && point.measured_w === null);
    const watts = [state.limit_w, grantedW, isUnmeasured ? null : state.measured_w];
    for (const [at, valueW] of watts.entries()) {
      setText(figures.children[at].lastChild, valueW === null ? "–" : power(valueW));
    }
    chart.add(state.as_of_ms, watts);
    setText(why, tOrNull(`site_reason.${state.reason}`) ?? "");
    keyed(
      problems,
      state.problems,
      ({ point_id: id, text }) => id ?? text.replaceAll(/[\d,]+ W/g, ""),
      () => h("li", { class: "note bad" }, icon("warn"), h("p", {})),
      fillProblem,
    );
    keyed(pointRows, state.points, ({ point_id: id }) => id, newRow, fillPoint);
    circuits.hidden = state.circuits.length < 2;
    keyed(
      circuitRows,
      state.circuits,
      ({ name, phase }) => `${phase} ${name ?? ""}`,
      newRow,
      (row, { name, phase, limit_w: limitW, counted_w: countedW, measured_w: measuredW }) => {
        const amount = (each) => (phase === null ? power(each) : amperes(each / site.voltage_v));
        const text = t("site.counted", {
          counted: amount(countedW),
          limit: amount(limitW),
          measured: amount(measuredW),
        });
        fillRow(row, joinFacts([name ?? t("site.connection"), phase]), "", text, [countedW, measuredW], limitW);
      },
    );
  }

  /** The node's own texts are English. */
  function fillProblem(row, { point_id: id, text }) {
    const point = state.points.find((each) => each.point_id === id);
    const own =
      point === undefined
        ? null
        : tOrNull(`site_problem.${point.station_id === null ? "no_station" : point.state}`, {
            name: nameOfPoint(id),
            power: power(point.max_power_w),
          });
    setText(row.lastChild, own ?? text);
    setProp(row.lastChild, "lang", own === null ? "en" : null);
  }

  function fillPoint(row, point) {
    const hasProblem = state.problems.some(({ point_id: id }) => id === point.point_id);
    const shown = point.state === "UNMANAGED" && !hasProblem ? "NEW" : point.state;
    const amounts = t("site.share", { granted: power(point.granted_w), most: power(point.max_power_w) });
    const measured = point.measured_w !== null && t("site.taken", { measured: power(point.measured_w) });
    const idle = point.counted_w > 0 && t("site.held", { power: power(point.counted_w) });
    const text = joinFacts([
      point.session_id === null ? idle : amounts,
      measured,
      point.state !== "UNMANAGED" && !hasProblem && tOrNull(`share.${point.reason}`),
    ]);
    row.dataset.state = hasProblem ? "PROBLEM" : shown;
    fillRow(
      row,
      nameOfPoint(point.point_id),
      tOrNull(`site_state.${shown}`) ?? shown,
      text,
      [point.granted_w, point.measured_w ?? 0],
      point.max_power_w,
    );
  }

  async function askForLimit() {
    const amount = formField({
      id: "limit-kw",
      label: t("site.limit_w"),
      check: (text) => readLimit(text, "limit_w"),
      inputmode: "decimal",
    });
    const length = formField({
      id: "limit-length",
      label: t("booking.length"),
      options: LIMIT_MINUTES.map((each) => [each, duration(each * 60_000)]),
    });
    length.fill(60);
    async function save({ limit_w: limitW, end: minutes }) {
      const body = { limit_w: limitW, end_ms: Math.round(now()) + minutes * 60_000 };
      show((await call("PUT", `${path}/limits/${LIMIT_NAME}`, { body })).data);
      return true;
    }
    await askForFields(t("site.lower"), t("site.lower_hint"), { limit_w: amount, end: length }, t("save"), save);
    read();
  }

  async function lift(name) {
    if (name !== LIMIT_NAME && !(await confirm(t("site.lift_ask", { name }), t("site.lift")))) return;
    try {
      show((await call("DELETE", `${path}/limits/${name}`)).data);
      lower.focus();
      read();
    } catch (error) {
      toastError(error);
    }
  }

  async function remove() {
    const question = t(hasLimit() ? "site.delete_ask" : "site.delete_line_ask", { name: site.name });
    if (!(await confirm(question, t("station.delete")))) return;
    try {
      await call("DELETE", path);
      toast(t("site.deleted", { name: site.name }));
      onGone();
    } catch (error) {
      toastError(error);
    }
  }

  const timer = setInterval(read, POLL_MS);
  show(site);
  read();
  return { id: site.id, element, show, read, end: () => clearInterval(timer) };
}

const amperes = (value) => `${decimal(value, Number.isInteger(value) ? 0 : 1)} A`;

const newRow = () =>
  h(
    "li",
    {},
    h("strong", {}),
    h("span", { class: "tag" }),
    h("span", { class: "bars" }, h("i", { class: "granted" }), h("i", { class: "measured" })),
    caption(),
  );

function fillRow(row, name, state, text, watts, mostW) {
  const [title, tag, bars, figures] = row.children;
  setText(title, name);
  setText(tag, state);
  setText(figures, text);
  for (const [at, valueW] of watts.entries()) {
    bars.children[at].style.width = `${Math.min(100, (100 * valueW) / Math.max(1, mostW))}%`;
  }
}
