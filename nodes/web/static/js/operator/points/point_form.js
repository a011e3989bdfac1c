// Form for a new point, or for the correction of one. A new one's input is kept until the point has been created.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { readDegrees, readPower, readRate, writeDecimal, writePrice } from "../../core/amounts.js";
import { folded } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOutdated } from "../../core/if_unchanged.js";
import { points, refreshPoint, storePoint } from "../../core/point_store.js";
import { CONNECTOR_IDS, connectorName } from "../../core/point_text.js";
import { explain } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { confirm } from "../../core/ui/dialog.js";
import { buttonRow, disclosure, errorText, insteadOfDefault, outcomeArea, smallText } from "../../core/ui/elements.js";
import { Field, needed, useForm } from "../../core/ui/form.js";
import { icon } from "../../core/ui/icons.js";
import { progressOrFailure, useRequest } from "../../core/ui/progress.js";
import { OWN_ZONE } from "../../core/zones.js";
import { tariffOfPrice } from "./exact_price.js";
import { checkedPosition } from "./far_position.js";
import { changeOfPoint } from "./point_changes.js";

const ID = /^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$/;
const CURRENCY = /^[A-Z]{3}$/;
const POSITION = /^\s*([-−]?\d+\.\d+)\s*,\s*([-−]?\d+\.\d+)\s*$/; // as maps copy it
const TERM_UNITS_S = {
  no_show_s: 60,
  early_start_s: 60,
  late_stop_s: 60,
  cancel_until_s: 60,
  min_window_s: 60,
  max_window_s: 60,
  horizon_s: 86_400,
  max_reservations: 1,
  max_reserved_s: 60,
};
/** What names and locates a point. The next new point most likely has the same server, hardware and price. */
const OWN_INPUTS = { name: "", id: "", address: "", lat: "", lon: "", isIdTyped: false };
const newInputs = {
  ...OWN_INPUTS,
  node: "",
  zone: OWN_ZONE,
  kw: "22",
  connector: "IEC_62196_T2",
  price: null,
  currency: "",
};

const tariffName = (point) => point?.tariff_id?.split(".")[1];

/**
 * The form of a `point`, which sends only what the user changes; without a point, that of a new point at one of the
 * `nodes`. `onSaved()` is called afterwards.
 */
export function PointForm({ point = null, nodes = [], onSaved = () => {} }) {
  const [before] = useState(point === null ? {} : textsOf(point));
  const form = useForm("new", point === null ? newInputs : { ...before });
  const seen = useFollowing(point, form, before);
  const request = useRequest();
  const [isBusy, setBusy] = useState(false);
  const isChanged = (name) => form.values[name] !== before[name];
  form.values.price ??= writeDecimal(1.89); // in the page's language
  if (nodes.length > 0 && !nodes.includes(form.values.node)) form.values.node = nodes[0];

  async function save() {
    const shown = seen.current;
    const values = readValues(form);
    const body = values && (await bodyOf(values, form.values, isChanged, point));
    if (body === null) return;
    const { state, answer, problem } = await request.send(
      point === null ? { kind: "create", method: "POST", path: "/v1/points", body } : changeOfPoint(shown, body),
    );
    if (isOutdated(problem)) await showChanges();
    if (state !== "done") return;
    storePoint(answer);
    toast(t(point === null ? "operator.created" : "operator.changed", { name: answer.name }));
    form.set(point === null ? OWN_INPUTS : textsOf(answer));
    if (point !== null) Object.assign(before, textsOf(answer));
    onSaved();
  }

  /** Show what somebody else has changed, also in the fields that the user has edited. */
  async function showChanges() {
    await refreshPoint(point.id);
    const present = textsOf(points.get(point.id));
    form.set(Object.fromEntries(Object.entries(present).filter(([name, text]) => text !== before[name])));
    form.fail(t("points.changed_meanwhile"));
  }

  async function press() {
    if (isBusy) return;
    setBusy(true);
    await save().catch((error) => form.fail(explain(error)));
    setBusy(false);
  }

  const label = point === null ? [icon("plus"), t("new.create")] : t("points.save");
  return h(
    "form",
    { class: "card new-point", noValidate: true, onSubmit: insteadOfDefault(press) },
    h(Description, { form, point, nodes, isChanged }),
    point !== null && [disclosure(t("new.terms"), h(Terms, { form, isChanged })), smallText(t("new.keeps"))],
    outcomeArea(form.error ? errorText(form.error) : progressOrFailure(request.entry)),
    buttonRow(h("button", { type: "submit", class: "primary", "aria-disabled": isBusy }, label)), // keeps the focus
  );
}

/**
 * Let a form's untouched fields, and its texts `before`, follow a point. Returns a ref to the latest version of the point
 * that the form has shown whole: a change in a field that the user is editing stays unseen.
 */
function useFollowing(point, form, before) {
  const seen = useRef(point);
  if (point === null) return seen;
  const present = Object.entries(textsOf(point));
  for (const [name, text] of present) {
    if (form.values[name] === before[name]) form.values[name] = text;
    if (form.values[name] === text) before[name] = text;
  }
  if (present.every(([name, text]) => before[name] === text)) seen.current = point;
  return seen;
}

const pointField = (form, name, props) => h(Field, { form, name, label: t(`new.${name}`), ...props });

function Description({ form, point, nodes, isChanged }) {
  const field = (name, props) => pointField(form, name, props);
  const inputs = form.values;
  const tariff = tariffName(point);
  const amount = { inputmode: "decimal", spellcheck: false };
  const degrees = (most) => ({ check: (text) => readDegrees(text, most), spellcheck: false }); // no `inputmode`: decimal keypads may lack the minus sign
  const connectorOption = (id) => [id, connectorName(CONNECTOR_IDS.includes(id) ? { connector: id } : point)];
  const connectors = new Set([...CONNECTOR_IDS, point === null ? inputs.connector : (point.connector ?? "")]);
  const currency = () => currencyOf(inputs, point);
  function suggestId(name) {
    if (point === null && !inputs.isIdTyped) form.set({ id: slug(name) });
  }
  function splitPosition() {
    const [, lat, lon] = POSITION.exec(inputs.lat) ?? [];
    if (lat !== undefined) form.set({ lat, lon });
  }
  return h(
    "div",
    { class: "fields" },
    field("name", { check: (text) => needed(text, "new.needed"), onEdit: suggestId, required: true, maxlength: 200 }),
    point === null && [
      field("node", { options: nodes.map((id) => [id, id]) }),
      field("id", {
        check: (text) => (ID.test(text) ? { value: text } : { flaw: t("new.id_rule") }),
        onEdit: () => form.set({ isIdTyped: true }),
        required: true,
        maxlength: 64,
        class: "mono",
        spellcheck: false,
        autocapitalize: "none",
      }),
    ],
    field("address", { check: (text) => ({ value: text.trim() || null }), maxlength: 300 }),
    field("lat", { ...degrees(90), onChange: splitPosition }),
    field("lon", degrees(180)),
    field("zone", { options: zoneOptions(point === null ? inputs.zone : (point.time_zone ?? "")) }),
    field("kw", { check: (text) => (isChanged("kw") ? readPower(text) : {}), required: true, ...amount }),
    field("connector", { options: [...connectors].map(connectorOption) }),
    field("price", {
      check: (text) => (isChanged("price") || isChanged("currency") ? readRate(text, currency()) : {}),
      required: !tariff,
      placeholder: tariff && t("operator.tariff", { name: tariff }),
      ...amount,
    }),
    field("currency", {
      check: () => (CURRENCY.test(currency()) ? { value: currency() } : { flaw: t("new.currency_rule") }),
      required: point !== null,
      maxlength: 3,
      spellcheck: false,
      autocapitalize: "characters",
    }),
  );
}

function Terms({ form, isChanged }) {
  function termField([name, unitS]) {
    const readWhole = (text) =>
      /^\s*\d{1,6}\s*$/.test(text) ? { value: Number(text) * unitS } : { flaw: t("new.whole") };
    return pointField(form, name, { check: (text) => (isChanged(name) ? readWhole(text) : {}), inputmode: "numeric" });
  }
  return h("div", { class: "fields" }, Object.entries(TERM_UNITS_S).map(termField));
}

/** Return the typed currency. For a new point, an empty field stands for the only currency of the node's points. */
function currencyOf(inputs, point) {
  const typed = inputs.currency.trim().toUpperCase();
  if (typed !== "" || point !== null) return typed;
  const ofNode = points.all().filter((other) => other.node === inputs.node);
  return ofNode.every((other) => other.currency === ofNode[0].currency) ? (ofNode[0]?.currency ?? "") : "";
}

/** As `form.read`. A position needs both of its coordinates, or neither. */
function readValues(form) {
  const values = form.read();
  if (values === null || (values.lat === null) === (values.lon === null)) return values;
  return form.refuse(values.lat === null ? "lat" : "lon", t("new.place_rule"));
}

/** Resolve to the request's body, or to null if the user has answered a question with no. */
async function bodyOf(values, inputs, isChanged, point) {
  const ifChanged = (name) => (isChanged(name) ? values[name] : undefined);
  const position = isChanged("lat") || isChanged("lon") ? await checkedPosition(values, point?.id) : {};
  if (position === null) return null;
  const hasPrice = values.price !== undefined;
  if (hasPrice && !(await mayLeaveTariff(point, `${inputs.price} ${values.currency}`))) return null;
  const exact = hasPrice ? readRate(inputs.price, values.currency).exact : undefined;
  const price =
    exact === undefined
      ? { price_per_kwh_minor: values.price }
      : { tariff: await tariffOfPrice(point?.node ?? values.node, exact, values.currency) };
  return {
    id: values.node ? `${values.node}.${values.id}` : values.id,
    name: ifChanged("name"),
    location: { ...position, address: ifChanged("address") },
    time_zone: ifChanged("zone"),
    max_power_w: values.kw,
    connector: ifChanged("connector"),
    currency: inputs.currency.trim() === "" ? undefined : ifChanged("currency"), // the node knows all of its points
    terms: Object.fromEntries(Object.keys(TERM_UNITS_S).map((name) => [name, values[name]])),
    ...price,
  };
}

/** Resolve to whether the price `to` may replace a point's tariff, if the point has one. */
function mayLeaveTariff(point, to) {
  const tariff = tariffName(point);
  return (
    !tariff || confirm(t("operator.leave_tariff", { name: point.name, tariff, to }), t("operator.far_set", { to }))
  );
}

/** Return a point as the texts of the form's fields. Under a tariff, the price is empty. */
function textsOf({ name, location: { address, lat, lon }, terms, ...point }) {
  const degrees = (value) => (value === null ? "" : writeDecimal(value));
  return {
    name,
    address: address ?? "",
    lat: degrees(lat),
    lon: degrees(lon),
    zone: point.time_zone ?? "",
    kw: writeDecimal(point.max_power_w / 1000),
    connector: point.connector ?? "",
    price: point.tariff_id ? "" : writePrice(point.price_per_kwh_minor, point.currency),
    currency: point.currency,
    ...Object.fromEntries(
      Object.entries(TERM_UNITS_S).map(([term, unitS]) => [term, writeDecimal((terms[term] ?? 0) / unitS)]),
    ),
  };
}

/** Derive an id from a name: "Praça da Sé 1" -> "praca-da-se-1". */
export function slug(name) {
  return folded(name)
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replace(/^-+/, "")
    .slice(0, 64)
    .replace(/-+$/, "");
}

/** Return the options of a select of time zones, which include the present zone. */
export function zoneOptions(present) {
  const zones = new Set([present, OWN_ZONE, ...Intl.supportedValuesOf("timeZone")]);
  return [...zones].sort().map((zone) => [zone, zone.replaceAll("_", " ") || "–"]);
}
