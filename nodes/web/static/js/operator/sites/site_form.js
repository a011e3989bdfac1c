// Dialog that sets up or changes a site. What it doesn't show of a site, such as its schedule, is saved unchanged.

import { readLimit, writeLimit } from "../../core/amounts.js";
import { call } from "../../core/api.js";
import { askWithForm } from "../../core/dialog.js";
import {
  disclosure,
  elementsOf,
  errorText,
  h,
  keyed,
  linkButton,
  searchInput,
  setText,
  smallText,
  stack,
} from "../../core/dom.js";
import { formField, needed, optional, readFields } from "../../core/form_field.js";
import { compareTexts, power } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { showRefusal, toastError } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { slug, zoneOptions } from "../points/point_form.js";
import { readSites } from "./sites.js";

const SCHEDULERS = ["fair", "equal_share", "first_come", "earliest_deadline", "least_laxity", "cheapest"];
const PHASES = [
  "L1 L2 L3",
  "L2 L3 L1",
  "L3 L1 L2",
  "L1 L3 L2",
  "L2 L1 L3",
  "L3 L2 L1",
  "L1",
  "L2",
  "L3",
  "L1 L2",
  "L2 L3",
  "L3 L1",
];
const NEW = {
  name: "",
  limit_a: null,
  limit_w: null,
  voltage_v: 230,
  scheduler: "fair",
  max_parallel_reservations: 1,
  circuits: [],
  points: [],
};
const SHOWN = ["name", "parent", "limit_a", "limit_w", "point_id", "circuit", "phases"]; // of circuits and points
const SEARCH_FROM = 12; // points
const PARALLEL_MAX = 1_000; // the API's limit
const WEEK_DAYS = 7;
let fieldCount = 0;

/** Change a site; null: set one up at one of `nodes`. Resolves to the saved site, or to null. */
export async function editSite(chosen, nodes) {
  const nodeOf = (id) => id.split(".")[0];
  let sites;
  try {
    sites = (await readSites(chosen === null ? nodes : [nodeOf(chosen.id)])).items;
  } catch (error) {
    toastError(error);
    return null;
  }
  const site = sites.find(({ id }) => id === chosen?.id) ?? chosen ?? NEW;
  const elsewhere = new Set(
    sites.filter((each) => each !== site).flatMap((each) => each.points.map(({ point_id: id }) => id)),
  );
  const wired = new Map(site.points.map((each) => [each.point_id, each]));
  const rows = new Map(); // the fields of chosen points, by id
  let circuits = [];

  const node = field("new.node", chosen === null ? nodes[0] : nodeOf(site.id), {
    options: (chosen === null ? nodes : [nodeOf(site.id)]).map((id) => [id, id]),
    onchange: () => {
      rows.clear();
      drawPoints();
    },
  });
  /** @type {Record<string, ReturnType<typeof formField>>} */
  const fields = {
    name: nameField(site.name),
    ...limitFields(site, false),
    voltage_v: field("site.voltage", site.voltage_v, {
      check: (text) =>
        /^\d{3,4}$/.test(text.trim()) ? { value: Number(text) } : { flaw: t("amount.empty", { example: 230 }) },
      inputmode: "numeric",
    }),
    max_parallel_reservations: countField("site.max_parallel", site.max_parallel_reservations, PARALLEL_MAX),
    max_days_per_week: countField("site.max_days", site.max_days_per_week, WEEK_DAYS),
    time_zone: field("new.zone", site.time_zone ?? "", {
      options: zoneOptions(site.time_zone ?? ""),
      check: (text) => ({ value: text || null }),
    }),
    scheduler: field("site.scheduler", site.scheduler, {
      options: [...new Set([...SCHEDULERS, site.scheduler])].map((name) => [
        name,
        tOrNull(`scheduler.${name}`) ?? name,
      ]),
    }),
  };
  const search = searchInput(t("filter.text"), {
    oninput: drawPoints,
    onkeydown: (event) => event.key === "Enter" && event.preventDefault(),
  });
  const choices = h("div", { class: "choices" });
  const circuitRows = stack();
  const pointRows = stack();
  const error = errorText();
  const more = linkButton(t("site.add_circuit"), () => {
    addCircuit({ ...NEW, parent: null }).name.input.focus();
    offerCircuits();
  });

  function addCircuit(circuit) {
    const remove = linkButton(t("site.remove_circuit"), () => {
      circuits = circuits.filter((each) => each !== row);
      row.element.remove();
      offerCircuits();
      more.focus();
    });
    const own = {
      name: nameField(circuit.name, { oninput: offerCircuits }),
      parent: field("site.fed_by", "", { options: [] }),
      ...limitFields(circuit, true),
    };
    const row = {
      ...own,
      own,
      key: own.name.input.id,
      element: h("fieldset", { class: "wire" }, h("legend", {}, t("site.circuit")), elementsOf(own), remove),
    };
    circuits.push(row);
    circuitRows.append(row.element);
    return row;
  }

  /** Offer the circuits by key, so that a choice outlasts a new name. */
  function offerCircuits() {
    for (const feed of [...circuits.map(({ parent }) => parent), ...[...rows.values()].map(({ circuit }) => circuit)]) {
      const before = feed.input.value;
      feed.offer([
        ["", t("site.grid")],
        ...circuits
          .filter(({ parent }) => parent !== feed)
          .map(({ key, name }) => [key, name.input.value || t("site.circuit")]),
      ]);
      feed.input.value = circuits.some(({ key }) => key === before) ? before : "";
    }
  }

  const keyOf = (name) => circuits.find((each) => each.name.input.value === name)?.key ?? "";
  const circuitOf = (feed) => circuits.find(({ key }) => key === feed.input.value)?.name.input.value.trim() ?? null;
  const labelOf = (id) => `${nameOfPoint(id)} (${id.split(".")[1]})`;

  function addPoint(id) {
    const phases = wired.get(id)?.phases.join(" ") ?? PHASES[0];
    const row = {
      circuit: field("site.fed_by", "", { options: [] }),
      phases: field("site.phases", phases, { options: [...new Set([...PHASES, phases])].map((each) => [each, each]) }),
    };
    rows.set(id, {
      ...row,
      element: h("fieldset", { class: "wire" }, h("legend", {}, labelOf(id)), row.circuit.element, row.phases.element),
    });
  }

  function newChoice(id) {
    const label = points.get(id) === undefined ? id : `${labelOf(id)} · ${power(points.get(id).max_power_w)}`;
    const choice = formField({
      id: `site-point-${id}`,
      label,
      type: "checkbox",
      checked: rows.has(id),
      onchange: () => {
        if (!rows.delete(id)) addPoint(id);
        drawPoints();
        offerCircuits();
      },
    });
    return Object.assign(choice.element, { choice });
  }

  function drawPoints() {
    const free = points
      .all()
      .filter((point) => point.node === node.input.value && !elsewhere.has(point.id))
      .map(({ id }) => id);
    const ids = [...new Set([...wired.keys(), ...free.sort((a, b) => compareTexts(a, b))])];
    search.hidden = ids.length < SEARCH_FROM;
    keyed(
      choices,
      ids,
      (id) => id,
      newChoice,
      (element, id) =>
        (element.hidden =
          !search.hidden && points.get(id) !== undefined && !matches(points.get(id), search.value.trim())),
    );
    keyed(
      pointRows,
      [...rows.keys()],
      (id) => id,
      (id) => rows.get(id).element,
      () => {},
    );
  }

  async function save() {
    search.value = ""; // so that every error can be seen
    drawPoints();
    const byPath = { ...fields };
    for (const [at, { own }] of circuits.entries()) {
      for (const [name, input] of Object.entries(own)) {
        byPath[`circuits.${at}.${name}`] = input;
      }
    }
    setText(error, rows.size === 0 ? t("site.choose") : "");
    if (readFields(byPath) === null || rows.size === 0) return null;
    const choiceOf = new Map([...choices.children].map(({ dataset, choice }) => [dataset.key, choice]));
    for (const [at, [id, row]] of [...rows].entries()) {
      Object.assign(byPath, {
        [`points.${at}`]: choiceOf.get(id),
        [`points.${at}.circuit`]: row.circuit,
        [`points.${at}.phases`]: row.phases,
      });
    }
    try {
      const { items: present } = await readSites([node.input.value]); // prices, or a colleague's change, may have come while the dialog was open
      const id = site.id ?? freeId(node.input.value, fields.name.input.value, present);
      const base = present.find((each) => each.id === id) ?? site;
      const before = new Map(base.points.map((each) => [each.point_id, each]));
      const typed = {
        ...readFields(fields),
        circuits: circuits.map(({ own }) => ({ ...readFields(own), parent: circuitOf(own.parent) })),
        points: [...rows].map(([pointId, row]) => ({
          ...before.get(pointId),
          point_id: pointId,
          circuit: circuitOf(row.circuit),
          phases: row.phases.input.value.split(" "),
        })),
      };
      // Only what the user has changed is saved, and only if nobody else has changed the same.
      const differs = (name, other) => JSON.stringify(other[name], SHOWN) !== JSON.stringify(site[name], SHOWN);
      const changes = Object.entries(typed).filter(([name]) => differs(name, typed));
      const seen = changes.some(([name]) => differs(name, base)) ? site : base;
      const { data } = await call("PUT", `/v1/sites/${id}?if_version=${seen.version ?? 0}`, {
        body: { ...base, ...Object.fromEntries(changes) },
      });
      toast(t("site.saved", { name: data.name }));
      return data;
    } catch (refusal) {
      return showRefusal(refusal, byPath, error);
    }
  }

  site.circuits.forEach(addCircuit);
  [...wired.keys()].forEach(addPoint);
  offerCircuits();
  for (const [at, { parent }] of site.circuits.entries()) circuits[at].parent.fill(keyOf(parent));
  for (const [id, row] of rows) row.circuit.fill(keyOf(wired.get(id).circuit));
  drawPoints();
  node.element.hidden = node.input.length < 2;
  const content = [
    h("div", { class: "wire" }, fields.name.element, node.element),
    h("div", { class: "wire" }, fields.limit_a.element, fields.limit_w.element, fields.voltage_v.element),
    smallText(t("site.limit_hint")),
    fields.scheduler.element,
    fields.time_zone.element,
    h("div", { class: "wire" }, fields.max_parallel_reservations.element, fields.max_days_per_week.element),
    smallText(t("site.per_driver_hint")),
    h("fieldset", { class: "stack" }, h("legend", {}, t("operator.points")), search, choices),
    disclosure(t("site.wiring"), stack(smallText(t("site.wiring_hint")), circuitRows, h("div", {}, more), pointRows)),
    error,
  ];
  return askWithForm(chosen === null ? t("site.new") : site.name, content, t("save"), save, "site-form");
}

const field = (key, value, props) => formField({ id: `site-field-${++fieldCount}`, label: t(key), value, ...props });

const nameField = (name, props) =>
  field("new.name", name, { check: (text) => needed(text, "new.needed"), maxlength: 200, ...props });

/** Return a field for a whole number from 1 to `most`. The field may be empty. */
function countField(key, value, most) {
  function check(text) {
    const count = Number(text);
    const isValid = Number.isInteger(count) && count >= 1 && count <= most;
    return isValid ? { value: count } : { flaw: t("site.count_range", { most }) };
  }
  return field(key, value ?? "", { check: optional(check), inputmode: "numeric" });
}

/** Return the fields `limit_a` and `limit_w`. `needsOne`: not both may be empty. A value that isn't edited keeps all its digits. */
function limitFields(limits, needsOne) {
  const both = {};
  for (const name of ["limit_a", "limit_w"]) {
    const before = limits[name] === null ? "" : writeLimit(limits[name], name);
    const check = (text) => {
      if (text.trim() !== "") return text === before ? { value: limits[name] } : readLimit(text, name);
      return needsOne && name === "limit_a" && both.limit_w.input.value.trim() === ""
        ? { flaw: t("site.limit_needed") }
        : { value: null };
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
