// Dialog that sets up or changes a site. What it doesn't show of a site, such as its schedule, is saved unchanged.

import { h } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../core/api.js";
import { compareTexts, joinFacts, power } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { points } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { refreshResponses } from "../../core/responses.js";
import { toast } from "../../core/toast.js";
import { FormDialog, openDialog } from "../../core/ui/dialog.js";
import { searchInput, smallText } from "../../core/ui/elements.js";
import { Field, FormError, optional, useForm } from "../../core/ui/form.js";
import { slug, zoneOptions } from "../points/point_form.js";
import { limitFields, nameField, pointLabel, ratingInputs, Wiring, wiringInputs, wiringOf } from "./site_wiring.js";
import { readSites } from "./sites.js";

const SCHEDULERS = ["fair", "equal_share", "first_come", "earliest_deadline", "least_laxity", "cheapest"];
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
const SETTINGS = ["voltage_v", "scheduler", "time_zone", "max_parallel_reservations", "max_days_per_week"];

/** Change a site; null: set one up at one of `nodes`. Resolves to the saved site, or to null. Throws as `readSites` does. */
export async function editSite(chosen, nodes) {
  const offeredNodes = chosen === null ? nodes : [chosen.id.split(".")[0]];
  const { items: sites } = await readSites(offeredNodes);
  const site = sites.find(({ id }) => id === chosen?.id) ?? chosen ?? NEW;
  const takenIds = sites.filter((each) => each !== site).flatMap((each) => each.points.map(({ point_id: id }) => id));
  const settings = Object.fromEntries(SETTINGS.map((name) => [name, String(site[name] ?? "")]));
  const inputs = { node: offeredNodes[0], ...settings, ...ratingInputs(site), ...wiringInputs(site) };
  return openDialog(SiteDialog, { site, inputs, nodes: offeredNodes, takenIds: new Set(takenIds) });
}

function SiteDialog({ site, inputs, nodes, takenIds }) {
  const form = useForm("site", inputs);
  const [searched, setSearched] = useState("");

  function onSend() {
    setSearched(""); // so that every error can be seen
    const values = form.read();
    if (inputs.points.length === 0) return form.fail(t("site.choose"));
    return values && saveSite(site, values, { ...inputs }).catch((refusal) => form.revealRefusal(refusal));
  }

  const field = (name, label, props) => h(Field, { form, name, label, ...props });
  const wire = (...fields) => h("div", { class: "wire" }, fields);
  const nodeProps = { options: nodes.map((id) => [id, id]), onEdit: () => form.set({ points: [] }) };
  const schedulers = [...new Set([...SCHEDULERS, site.scheduler])].map((name) => [
    name,
    tOrNull(`scheduler.${name}`) ?? name,
  ]);
  const zoneProps = { options: zoneOptions(site.time_zone ?? ""), check: (text) => ({ value: text || null }) };
  return h(
    FormDialog,
    { title: site === NEW ? t("site.new") : site.name, look: "site-form", yes: t("save"), onSend },
    wire(nameField(form, "name"), nodes.length > 1 && field("node", t("new.node"), nodeProps)),
    wire(limitFields(form), field("voltage_v", t("site.voltage"), { check: readVoltage, inputmode: "numeric" })),
    smallText(t("site.limit_hint")),
    field("scheduler", t("site.scheduler"), { options: schedulers }),
    field("time_zone", t("new.zone"), zoneProps),
    wire(
      field("max_parallel_reservations", t("site.max_parallel"), countProps(PARALLEL_MAX)),
      field("max_days_per_week", t("site.max_days"), countProps(WEEK_DAYS)),
    ),
    smallText(t("site.per_driver_hint")),
    h(PointChoice, { form, site, takenIds, searched, setSearched }),
    h(Wiring, { form }),
    h(FormError, { form }),
  );
}

const readVoltage = (text) =>
  /^\d{3,4}$/.test(text.trim()) ? { value: Number(text) } : { flaw: t("amount.empty", { example: 230 }) };

/** Return the props of a field for a whole number from 1 to `most`. The field may be empty. */
function countProps(most) {
  function check(text) {
    const count = Number(text);
    const isValid = Number.isInteger(count) && count >= 1 && count <= most;
    return isValid ? { value: count } : { flaw: t("site.count_range", { most }) };
  }
  return { check: optional(check), inputmode: "numeric" };
}

/** A checkbox for each of the site's points, and for each point of its node that no other site has. */
function PointChoice({ form, site, takenIds, searched, setSearched }) {
  const { node, points: chosenIds } = form.values;
  const free = points.all().filter((point) => point.node === node && !takenIds.has(point.id));
  const ids = [
    ...new Set([...site.points.map(({ point_id: id }) => id), ...free.map(({ id }) => id).sort(compareTexts)]),
  ];
  const isFound = (id) => points.get(id) === undefined || matches(points.get(id), searched.trim());
  function box(id) {
    const point = points.get(id);
    const label = point === undefined ? id : joinFacts([pointLabel(id), power(point.max_power_w)]);
    const onEdit = (isTicked) =>
      form.set({ points: isTicked ? [...chosenIds, id] : chosenIds.filter((other) => other !== id) });
    const choice = { type: "checkbox", checked: chosenIds.includes(id), onEdit };
    return h(Field, { key: id, form, name: `point-${id}`, path: `points.${chosenIds.indexOf(id)}`, label, ...choice });
  }
  const search = searchInput(t("filter.text"), {
    value: searched,
    onInput: ({ target }) => setSearched(target.value),
    onKeyDown: (event) => event.key === "Enter" && event.preventDefault(),
  });
  return h(
    "fieldset",
    { class: "stack" },
    h("legend", {}, t("operator.points")),
    ids.length >= SEARCH_FROM && search,
    h("div", { class: "choices" }, ids.filter(isFound).map(box)),
  );
}

/** Save what the user has changed of the `site` that they saw, unless somebody else has changed the same. */
async function saveSite(site, values, inputs) {
  const { items: present } = await readSites([inputs.node]); // prices, or a colleague's change, may have come meanwhile
  const id = site.id ?? freeId(inputs.node, inputs.name, present);
  const base = present.find((each) => each.id === id) ?? site;
  const own = Object.fromEntries(["name", "limit_a", "limit_w", ...SETTINGS].map((name) => [name, values[name]]));
  const typed = { ...own, ...wiringOf(values, inputs, base.points) };
  const differs = (name, other) => JSON.stringify(other[name], SHOWN) !== JSON.stringify(site[name], SHOWN);
  const changes = Object.entries(typed).filter(([name]) => differs(name, typed));
  const seen = changes.some(([name]) => differs(name, base)) ? site : base;
  const body = { ...base, ...Object.fromEntries(changes) };
  const { data: saved } = await call("PUT", ifVersion(`/v1/sites/${id}`, seen.version), { body });
  await refreshResponses();
  toast(t("site.saved", { name: saved.name }));
  return saved;
}

/** Return an id that no site has: saving would replace that site. */
function freeId(node, name, sites) {
  const stem = `${node}.${slug(name).slice(0, 56).replace(/-$/, "") || "site"}`;
  let id = stem;
  for (let number = 2; sites.some((each) => each.id === id); number++) id = `${stem}-${number}`;
  return id;
}
