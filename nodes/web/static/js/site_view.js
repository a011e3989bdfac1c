// A site as it shares its power: its limit, the last minutes, its points and problems, and temporary limits.

import { readLimit } from "./amounts.js";
import { call, get } from "./api.js";
import { askWithForm, confirm } from "./dialog.js";
import { h, keyed, setProp, setText } from "./dom.js";
import { formField } from "./form_field.js";
import { decimal, duration, power, span } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { icon } from "./icons.js";
import { points } from "./point_store.js";
import { powerChart } from "./power_chart.js";
import { explain, showRefusal } from "./problems.js";
import { now } from "./server_time.js";
import { toast } from "./toast.js";
import { zoneOf } from "./zones.js";

const POLL_MS = 2_000;
const LIMIT_NAME = "operator"; // a grid limit replaces that of the same name, and no other
const LIMIT_MINUTES = [15, 30, 60, 120, 240, 480, 1440];

/** Return `{id, element, show, read, end}`. `show(site)` takes a new definition. `onGone()` is called when the site has been deleted. */
export function siteView(site, { onEdit, onGone }) {
  const path = `/v1/sites/${site.id}`;
  let state = null;
  let isReading = false;
  const title = h("h3", {});
  const facts = h("p", { class: "soft small" });
  const figures = h("dl", { class: "figures" }, ["limit", "granted", "measured"].map((name) => h("div", { class: name }, h("dt", {}, t(`site.${name}`)), h("dd", {}, "–"))));
  const why = h("p", { class: "small", role: "status" });
  const failure = h("p", { class: "error", role: "alert" });
  const problems = h("ul", { class: "cards", "aria-live": "polite" });
  const limits = h("ul", { class: "unassigned" });
  const chart = powerChart(site.id);
  const pointRows = h("ul", { class: "shares", tabindex: 0, "aria-label": t("operator.points") });
  const circuitRows = h("ul", { class: "shares", tabindex: 0, "aria-label": t("site.wiring") });
  const circuits = h("details", {}, h("summary", {}, t("site.wiring")), circuitRows);
  const button = (text, onclick) => h("button", { type: "button", onclick }, text);
  const lower = button(t("site.lower"), askForLimit);
  const element = h(
    "article",
    { class: "card site body" },
    h("div", {}, title, facts), failure, problems,
    h("div", { class: "live" }, h("div", {}, figures, why, chart.element, h("p", { class: "soft small" }, t("site.lag")), limits), h("div", {}, pointRows, circuits)),
    h("div", { class: "buttons" }, lower, button(t("site.change"), () => onEdit(site)), button(t("station.delete"), remove)),
  );

  async function read() {
    if (isReading || document.hidden) return;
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
    const rating = [site.limit_a !== null && `${amperes(site.limit_a)} (${site.voltage_v} V)`, site.limit_w !== null && power(site.limit_w)];
    setText(facts, [...rating, tOrNull(`scheduler.${site.scheduler}`) ?? site.scheduler, site.id].filter(Boolean).join(" · "));
    keyed(limits, site.grid_limits.filter(({ end_ms: endMs }) => endMs > now()), ({ name }) => name, ({ name }) => h("li", { class: "small" }, h("span", {}), h("button", { type: "button", class: "link", onclick: () => lift(name) }, t("site.lift"))), (row, limit) => {
      const amount = [limit.limit_w !== null && power(limit.limit_w), limit.limit_a !== null && amperes(limit.limit_a)].filter(Boolean).join(", ");
      const text = t("site.lowered", { amount, when: span(limit.start_ms, limit.end_ms, now(), zoneOf(site)) }) + (limit.name === LIMIT_NAME ? "" : ` (${limit.name})`);
      setText(row.firstChild, text);
      setProp(row.lastChild, "aria-label", `${t("site.lift")}: ${text}`);
    });
  }

  function draw() {
    const grantedW = state.points.reduce((sum, point) => sum + point.granted_w, 0);
    const isUnmeasured = state.measured_w === 0 && state.points.some((point) => point.session_id !== null && point.measured_w === null);
    const watts = [state.limit_w, grantedW, isUnmeasured ? null : state.measured_w];
    watts.forEach((each, at) => setText(figures.children[at].lastChild, each === null ? "–" : power(each)));
    chart.add(state.as_of_ms, watts);
    setText(why, tOrNull(`site_reason.${state.reason}`) ?? "");
    keyed(problems, state.problems, ({ point_id: id, text }) => id ?? text.replaceAll(/[\d,]+ W/g, ""), () => h("li", { class: "note bad" }, icon("warn"), h("p", {})), fillProblem);
    keyed(pointRows, state.points, ({ point_id: id }) => id, newRow, fillPoint);
    circuits.hidden = state.circuits.length < 2;
    keyed(circuitRows, state.circuits, ({ name, phase }) => `${phase} ${name ?? ""}`, newRow, (row, { name, phase, limit_w: limitW, counted_w: countedW, measured_w: measuredW }) => {
      const amount = (each) => (phase === null ? power(each) : amperes(each / site.voltage_v));
      const text = t("site.counted", { counted: amount(countedW), limit: amount(limitW), measured: amount(measuredW) });
      fillRow(row, [name ?? t("site.connection"), phase].filter(Boolean).join(" · "), "", text, [countedW, measuredW], limitW);
    });
  }

  /** The node's own texts are English. */
  function fillProblem(row, { point_id: id, text }) {
    const point = state.points.find((each) => each.point_id === id);
    const own = point === undefined ? null : tOrNull(`site_problem.${point.station_id === null ? "no_station" : point.state}`, { name: nameOf(id), power: power(point.max_power_w) });
    setText(row.lastChild, own ?? text);
    setProp(row.lastChild, "lang", own === null ? "en" : null);
  }

  function fillPoint(row, point) {
    const hasProblem = state.problems.some(({ point_id: id }) => id === point.point_id);
    const shown = point.state === "UNMANAGED" && !hasProblem ? "NEW" : point.state;
    const amounts = t("site.share", { granted: power(point.granted_w), most: power(point.max_power_w) });
    const measured = point.measured_w !== null && t("site.taken", { measured: power(point.measured_w) });
    const idle = point.counted_w > 0 && t("site.held", { power: power(point.counted_w) });
    const text = [point.session_id === null ? idle : amounts, measured, point.state !== "UNMANAGED" && !hasProblem && tOrNull(`share.${point.reason}`)].filter(Boolean).join(" · ");
    row.dataset.state = hasProblem ? "PROBLEM" : shown;
    fillRow(row, nameOf(point.point_id), tOrNull(`site_state.${shown}`) ?? shown, text, [point.granted_w, point.measured_w ?? 0], point.max_power_w);
  }

  async function askForLimit() {
    const amount = formField({ id: "limit-kw", label: t("site.limit_w"), check: (text) => readLimit(text, "limit_w"), inputmode: "decimal" });
    const length = formField({ id: "limit-length", label: t("booking.length"), options: LIMIT_MINUTES.map((each) => [each, duration(each * 60_000)]) });
    length.fill(60);
    const error = h("p", { class: "error", role: "alert" });
    await askWithForm(t("site.lower"), [h("p", { class: "soft small" }, t("site.lower_hint")), amount.element, length.element, error], t("save"), async () => {
      const { value } = amount.read();
      if (value === undefined) return null;
      try {
        show((await call("PUT", `${path}/limits/${LIMIT_NAME}`, { body: { limit_w: value, end_ms: Math.round(now()) + length.input.value * 60_000 } })).data);
        return true;
      } catch (refusal) {
        return showRefusal(refusal, { limit_w: amount, end: length }, error);
      }
    });
    read();
  }

  async function lift(name) {
    if (name !== LIMIT_NAME && !(await confirm(t("site.lift_ask", { name }), t("site.lift"), t("cancel")))) return;
    try {
      show((await call("DELETE", `${path}/limits/${name}`)).data);
      lower.focus();
      read();
    } catch (error) {
      toast(explain(error), "bad");
    }
  }

  async function remove() {
    if (!(await confirm(t("site.delete_ask", { name: site.name }), t("station.delete"), t("cancel")))) return;
    try {
      await call("DELETE", path);
      toast(t("site.deleted", { name: site.name }));
      onGone();
    } catch (error) {
      toast(explain(error), "bad");
    }
  }

  const timer = setInterval(read, POLL_MS);
  show(site);
  read();
  return { id: site.id, element, show, read, end: () => clearInterval(timer) };
}

const nameOf = (id) => points.get(id)?.name ?? id;
const amperes = (value) => `${decimal(value, Number.isInteger(value) ? 0 : 1)} A`;

const newRow = () => h("li", {}, h("strong", {}), h("span", { class: "tag" }), h("span", { class: "bars" }, h("i", { class: "granted" }), h("i", { class: "measured" })), h("small", { class: "soft" }));

function fillRow(row, name, state, text, watts, mostW) {
  const [title, tag, bars, figures] = row.children;
  setText(title, name);
  setText(tag, state);
  setText(figures, text);
  watts.forEach((each, at) => (bars.children[at].style.width = `${Math.min(100, (100 * each) / Math.max(1, mostW))}%`));
}
