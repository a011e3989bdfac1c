// Dialog that sets up or changes a site. What it doesn't show of a site, such as its schedule, is saved unchanged.

import { readLimit, writeLimit } from "./amounts.js";
import { call } from "./api.js";
import { askWithForm } from "./dialog.js";
import { h, keyed, setText } from "./dom.js";
import { matches } from "./filters.js";
import { formField } from "./form_field.js";
import { power } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { slug } from "./point_form.js";
import { points } from "./point_store.js";
import { explain, showRefusal } from "./problems.js";
import { readSites } from "./stations.js";
import { toast } from "./toast.js";

const SCHEDULERS = ["fair", "equal_share", "first_come", "earliest_deadline", "least_laxity", "cheapest"];
const PHASES = ["L1 L2 L3", "L2 L3 L1", "L3 L1 L2", "L1 L3 L2", "L2 L1 L3", "L3 L2 L1", "L1", "L2", "L3", "L1 L2", "L2 L3", "L3 L1"];
const NEW = { name: "", limit_a: null, limit_w: null, voltage_v: 230, scheduler: "fair", circuits: [], points: [] };
const SEARCH_FROM = 12; // points
let fieldCount = 0;

/** Change a site; null: set one up at one of `nodes`. Resolves to the saved site, or to null. */
export async function editSite(chosen, nodes) {
  const nodeOf = (id) => id.split(".")[0];
  let sites;
  try {
    sites = await readSites(chosen === null ? nodes : [nodeOf(chosen.id)]);
  } catch (error) {
    toast(explain(error), "bad");
    return null;
  }
  const site = sites.find(({ id }) => id === chosen?.id) ?? chosen ?? NEW;
  const elsewhere = new Set(sites.filter((each) => each !== site).flatMap((each) => each.points.map(({ point_id: id }) => id)));
  const wired = new Map(site.points.map((each) => [each.point_id, each]));
  const rows = new Map(); // the fields of chosen points, by id
  let circuits = [];

  const node = field("new.node", chosen === null ? nodes[0] : nodeOf(site.id), { options: (chosen === null ? nodes : [nodeOf(site.id)]).map((id) => [id, id]), onchange: () => { rows.clear(); drawPoints(); } });
  const fields = {
    name: nameField(site.name),
    ...limitFields(site),
    voltage_v: field("site.voltage", site.voltage_v, { check: (text) => (/^\d{3,4}$/.test(text.trim()) ? { value: Number(text) } : { flaw: t("amount.empty", { example: 230 }) }), inputmode: "numeric" }),
    scheduler: field("site.scheduler", site.scheduler, { options: [...new Set([...SCHEDULERS, site.scheduler])].map((name) => [name, tOrNull(`scheduler.${name}`) ?? name]) }),
  };
  const search = h("input", { type: "search", placeholder: t("filter.text"), "aria-label": t("filter.text"), oninput: drawPoints, onkeydown: (event) => event.key === "Enter" && event.preventDefault() });
  const choices = h("div", { class: "choices" });
  const circuitRows = h("div", { class: "stack" });
  const pointRows = h("div", { class: "stack" });
  const error = h("p", { class: "error", role: "alert" });
  const more = h("button", { type: "button", class: "link", onclick: () => { addCircuit({ ...NEW, parent: null }).name.input.focus(); offerCircuits(); } }, t("site.add_circuit"));

  function addCircuit(circuit) {
    const remove = h("button", { type: "button", class: "link", onclick: () => { circuits = circuits.filter((each) => each !== row); row.element.remove(); offerCircuits(); more.focus(); } }, t("site.remove_circuit"));
    const own = { name: nameField(circuit.name, { oninput: offerCircuits }), parent: field("site.fed_by", "", { options: [] }), ...limitFields(circuit) };
    const row = { ...own, own, key: own.name.input.id, element: h("fieldset", { class: "wire" }, h("legend", {}, t("site.circuit")), Object.values(own).map((each) => each.element), remove) };
    circuits.push(row);
    circuitRows.append(row.element);
    return row;
  }

  /** Offer the circuits by key, so that a choice outlasts a new name. */
  function offerCircuits() {
    for (const feed of [...circuits.map(({ parent }) => parent), ...[...rows.values()].map(({ circuit }) => circuit)]) {
      const before = feed.input.value;
      feed.offer([["", t("site.grid")], ...circuits.filter(({ parent }) => parent !== feed).map(({ key, name }) => [key, name.input.value || t("site.circuit")])]);
      feed.input.value = circuits.some(({ key }) => key === before) ? before : "";
    }
  }

  const keyOf = (name) => circuits.find((each) => each.name.input.value === name)?.key ?? "";
  const circuitOf = (feed) => circuits.find(({ key }) => key === feed.input.value)?.name.input.value.trim() ?? null;
  const labelOf = (id) => `${points.get(id)?.name ?? id} (${id.split(".")[1]})`;

  function addPoint(id) {
    const phases = wired.get(id)?.phases.join(" ") ?? PHASES[0];
    const row = { circuit: field("site.fed_by", "", { options: [] }), phases: field("site.phases", phases, { options: [...new Set([...PHASES, phases])].map((each) => [each, each]) }) };
    rows.set(id, { ...row, element: h("fieldset", { class: "wire" }, h("legend", {}, labelOf(id)), row.circuit.element, row.phases.element) });
  }

  function newChoice(id) {
    const label = points.get(id) === undefined ? id : `${labelOf(id)} · ${power(points.get(id).max_power_w)}`;
    const choice = formField({ id: `site-point-${id}`, label, type: "checkbox", checked: rows.has(id), onchange: () => { if (!rows.delete(id)) addPoint(id); drawPoints(); offerCircuits(); } });
    return Object.assign(choice.element, { choice });
  }

  function drawPoints() {
    const free = [...points.all()].filter((point) => point.node === node.input.value && !elsewhere.has(point.id)).map(({ id }) => id);
    const ids = [...new Set([...wired.keys(), ...free.sort((a, b) => a.localeCompare(b, undefined, { numeric: true }))])];
    search.hidden = ids.length < SEARCH_FROM;
    keyed(choices, ids, (id) => id, newChoice, (element, id) => (element.hidden = !search.hidden && points.get(id) !== undefined && !matches(points.get(id), search.value.trim())));
    keyed(pointRows, [...rows.keys()], (id) => id, (id) => rows.get(id).element, () => {});
  }

  async function save() {
    search.value = ""; // so that every error can be seen
    drawPoints();
    const byPath = { ...fields };
    circuits.forEach(({ own }, at) => Object.entries(own).forEach(([name, each]) => (byPath[`circuits.${at}.${name}`] = each)));
    const wrong = Object.values(byPath).filter((each) => each.read().flaw !== undefined);
    setText(error, rows.size === 0 ? t("site.choose") : "");
    wrong[0]?.reveal();
    if (wrong.length > 0 || rows.size === 0) return null;
    const choiceOf = new Map([...choices.children].map(({ dataset, choice }) => [dataset.key, choice]));
    [...rows].forEach(([id, row], at) => Object.assign(byPath, { [`points.${at}`]: choiceOf.get(id), [`points.${at}.circuit`]: row.circuit, [`points.${at}.phases`]: row.phases }));
    const values = (own) => Object.fromEntries(Object.entries(own).map(([name, each]) => [name, each.read().value]));
    try {
      const present = await readSites([node.input.value]); // prices or a schedule may have come while the dialog was open
      const id = site.id ?? freeId(node.input.value, fields.name.input.value, present);
      const base = present.find((each) => each.id === id) ?? site;
      const before = new Map(base.points.map((each) => [each.point_id, each]));
      const body = {
        ...base,
        ...values(fields),
        circuits: circuits.map(({ own }) => ({ ...values(own), parent: circuitOf(own.parent) })),
        points: [...rows].map(([pointId, row]) => ({ ...before.get(pointId), point_id: pointId, circuit: circuitOf(row.circuit), phases: row.phases.input.value.split(" ") })),
      };
      const { data } = await call("PUT", `/v1/sites/${id}`, { body });
      toast(t("site.saved", { name: data.name }));
      return data;
    } catch (refusal) {
      return showRefusal(refusal, byPath, error);
    }
  }

  site.circuits.forEach(addCircuit);
  [...wired.keys()].forEach(addPoint);
  offerCircuits();
  site.circuits.forEach(({ parent }, at) => circuits[at].parent.fill(keyOf(parent)));
  for (const [id, row] of rows) row.circuit.fill(keyOf(wired.get(id).circuit));
  drawPoints();
  node.element.hidden = node.input.length < 2;
  const hint = (text) => h("p", { class: "soft small" }, text);
  const content = [
    h("div", { class: "wire" }, fields.name.element, node.element),
    h("div", { class: "wire" }, fields.limit_a.element, fields.limit_w.element, fields.voltage_v.element),
    hint(t("site.limit_hint")), fields.scheduler.element,
    h("fieldset", { class: "stack" }, h("legend", {}, t("operator.points")), search, choices),
    h("details", {}, h("summary", {}, t("site.wiring")), h("div", { class: "stack" }, hint(t("site.wiring_hint")), circuitRows, h("div", {}, more), pointRows)),
    error,
  ];
  return askWithForm(chosen === null ? t("site.new") : site.name, content, t("save"), save, "site-form");
}

function field(key, value, props) {
  const made = formField({ id: `site-field-${++fieldCount}`, label: t(key), ...props });
  made.fill(value);
  return made;
}

const nameField = (name, props) => field("new.name", name, { check: (text) => (text.trim() === "" ? { flaw: t("new.needed") } : { value: text.trim() }), maxlength: 200, ...props });

/** Return the fields `limit_a` and `limit_w`, of which one is needed. A value that isn't edited keeps all its digits. */
function limitFields(limits) {
  const both = {};
  for (const name of ["limit_a", "limit_w"]) {
    const before = limits[name] === null ? "" : writeLimit(limits[name], name);
    const check = (text) => {
      if (text.trim() !== "") return text === before ? { value: limits[name] } : readLimit(text, name);
      return name === "limit_a" && both.limit_w.input.value.trim() === "" ? { flaw: t("site.limit_needed") } : { value: null };
    };
    both[name] = field(`site.${name}`, before, { check, inputmode: "decimal" });
  }
  return both;
}

/** Return an id that no site has: saving would replace that site. */
function freeId(node, name, sites) {
  const stem = `${node}.${slug(name).slice(0, 56).replace(/-$/, "") || "site"}`;
  let id = stem;
  for (let number = 2; sites.some((each) => each.id === id); number++) id = `${stem}-${number}`;
  return id;
}
