// The wiring in a site's form: its circuits, and the circuit and phases of each point. The form's input `circuits` lists
// the circuits' keys, so that a choice of a circuit outlasts a new name. The name of `circuit3` is `circuit3.name`.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { readLimit, writeLimit } from "../../core/amounts.js";
import { t } from "../../core/i18n.js";
import { nameOfPoint } from "../../core/point_store.js";
import { disclosure, linkButton, smallText, stack } from "../../core/ui/elements.js";
import { Field, needed } from "../../core/ui/form.js";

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
const NEW_CIRCUIT = { name: "", limit_a: null, limit_w: null };
let circuitCount = 0;

const newKey = () => `circuit${++circuitCount}`;

/** Return a point's name with the last part of its id. */
export const pointLabel = (id) => `${nameOfPoint(id)} (${id.split(".")[1]})`;

const limitText = (rating, name) => (rating[name] === null ? "" : writeLimit(rating[name], name));

/** Return the inputs for the name and the limits of a site, or with its key as `prefix` for those of a circuit. */
export const ratingInputs = (rating, prefix = "") => ({
  [`${prefix}name`]: rating.name,
  [`${prefix}limit_a`]: limitText(rating, "limit_a"),
  [`${prefix}limit_w`]: limitText(rating, "limit_w"),
  [`${prefix}before`]: rating,
});

/** Return the field for the name of a site or a circuit. */
export const nameField = (form, name, path = name) =>
  h(Field, { form, name, path, label: t("new.name"), check: (text) => needed(text, "new.needed"), maxlength: 200 });

/** Return the fields `limit_a` and `limit_w`. A circuit needs one of them. A value that isn't edited keeps all its digits. */
export function limitFields(form, prefix = "", pathPrefix = "") {
  const before = form.values[`${prefix}before`];
  function check(text, name) {
    if (text.trim() !== "") return text === limitText(before, name) ? { value: before[name] } : readLimit(text, name);
    const lacksBoth = prefix !== "" && name === "limit_a" && form.values[`${prefix}limit_w`].trim() === "";
    return lacksBoth ? { flaw: t("site.limit_needed") } : { value: null };
  }
  function field(name) {
    const props = { label: t(`site.${name}`), check: (text) => check(text, name), inputmode: "decimal" };
    return h(Field, { form, name: prefix + name, path: pathPrefix + name, ...props });
  }
  return ["limit_a", "limit_w"].map(field);
}

/** Return the inputs for a site's wiring. `points` lists the chosen points. */
export function wiringInputs({ circuits, points }) {
  const keys = new Map(circuits.map(({ name }) => [name, newKey()]));
  const inputs = { circuits: [...keys.values()], points: points.map(({ point_id: id }) => id) };
  for (const circuit of circuits) {
    const key = keys.get(circuit.name);
    Object.assign(inputs, ratingInputs(circuit, `${key}.`), { [`${key}.feed`]: keys.get(circuit.parent) });
  }
  for (const { point_id: id, circuit, phases } of points)
    Object.assign(inputs, { [`${id}.feed`]: keys.get(circuit), [`${id}.phases`]: phases.join(" ") });
  return inputs;
}

/** Return `{circuits, points}` of a form's checked `values`. A point keeps what else it has among `presentPoints`. */
export function wiringOf(values, inputs, presentPoints) {
  const nameOf = (key) => values[`${key}.name`] ?? null;
  const feedOf = (key) => nameOf(values[`${key}.feed`]);
  const circuitOf = (key) => ({
    name: nameOf(key),
    parent: feedOf(key),
    limit_a: values[`${key}.limit_a`],
    limit_w: values[`${key}.limit_w`],
  });
  const pointOf = (id) => ({
    ...presentPoints.find((point) => point.point_id === id),
    point_id: id,
    circuit: feedOf(id),
    phases: values[`${id}.phases`].split(" "),
  });
  return { circuits: inputs.circuits.map(circuitOf), points: inputs.points.map(pointOf) };
}

/** The part of the form. */
export function Wiring({ form }) {
  const { circuits, points } = form.values;
  const [added, setAdded] = useState(null);
  const addButton = useRef(null);
  useLayoutEffect(() => form.fields.get(`${added}.name`)?.input.focus(), [added]);

  function addCircuit() {
    const key = newKey();
    form.set({ circuits: [...circuits, key], ...ratingInputs(NEW_CIRCUIT, `${key}.`) });
    setAdded(key);
  }

  function removeCircuit(key) {
    const feeds = Object.keys(form.values).filter((name) => name.endsWith(".feed") && form.values[name] === key);
    form.set({
      circuits: circuits.filter((other) => other !== key),
      ...Object.fromEntries(feeds.map((name) => [name, ""])),
    });
    addButton.current.focus();
  }

  const row = (key, legend, ...fields) => h("fieldset", { key, class: "wire" }, h("legend", {}, legend), fields);
  const circuitRow = (key, at) =>
    row(
      key,
      t("site.circuit"),
      nameField(form, `${key}.name`, `circuits.${at}.name`),
      feedField(form, key, `circuits.${at}.parent`),
      limitFields(form, `${key}.`, `circuits.${at}.`),
      linkButton(t("site.remove_circuit"), () => removeCircuit(key)),
    );
  const pointRow = (id, at) =>
    row(id, pointLabel(id), feedField(form, id, `points.${at}.circuit`), phasesField(form, id, `points.${at}.phases`));
  const add = h("div", {}, linkButton(t("site.add_circuit"), addCircuit, { ref: addButton }));
  const rows = [stack(circuits.map(circuitRow)), add, stack(points.map(pointRow))];
  return disclosure(t("site.wiring"), stack(smallText(t("site.wiring_hint")), rows));
}

/** Return the field that chooses the circuit that feeds a point or another circuit. */
function feedField(form, key, path) {
  const others = form.values.circuits.filter((other) => other !== key);
  const options = [
    ["", t("site.grid")],
    ...others.map((other) => [other, form.values[`${other}.name`] || t("site.circuit")]),
  ];
  return h(Field, { form, name: `${key}.feed`, path, label: t("site.fed_by"), options });
}

function phasesField(form, id, path) {
  const name = `${id}.phases`;
  const offered = new Set([...PHASES, form.values[name] ?? PHASES[0]]);
  return h(Field, { form, name, path, label: t("site.phases"), options: [...offered].map((each) => [each, each]) });
}
