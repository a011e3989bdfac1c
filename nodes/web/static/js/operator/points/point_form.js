// Form for a new point, or for the correction of one. A new one's input is kept until the point has been created.

import { readDegrees, readPower, readRate, writeDecimal, writePrice } from "../../core/amounts.js";
import { choose, closingButton, confirm } from "../../core/dialog.js";
import {
  buttonRow,
  disclosure,
  elementsOf,
  errorText,
  h,
  insteadOfDefault,
  outcomeArea,
  setChildren,
  smallText,
} from "../../core/dom.js";
import { formField, needed, readFields } from "../../core/form_field.js";
import { distance, folded, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { submit } from "../../core/outbox.js";
import { metresBetween } from "../../core/point_facts.js";
import { points } from "../../core/point_store.js";
import { CONNECTOR_IDS, connectorName } from "../../core/point_text.js";
import { explain } from "../../core/problems.js";
import { failureText, showProgress } from "../../core/progress.js";
import { OWN_ZONE } from "../../core/zones.js";
import { tariffOfPrice } from "./exact_price.js";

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
const EMPTY = {
  name: "",
  node: "",
  id: "",
  address: "",
  lat: "",
  lon: "",
  zone: OWN_ZONE,
  kw: "22",
  connector: "IEC_62196_T2",
  price: null,
  currency: "",
};
const newDraft = { ...EMPTY };
let isIdTyped = false;

/** Return `{element, offer}`. With a `point`, only what the user changes is sent. `offer()` updates the choice of nodes. */
export function pointForm({ nodes = () => [], point = null, onSaved }) {
  const before = point === null ? {} : textsOf(point);
  /** @type {Record<string, string>} */
  const draft = point === null ? newDraft : { ...before };
  const isChanged = (name) => draft[name] !== before[name];
  const outcome = outcomeArea();
  const connectors = [...new Set([...CONNECTOR_IDS, draft.connector])].map((id) => [
    id,
    connectorName(CONNECTOR_IDS.includes(id) ? { connector: id } : point),
  ]);
  const zones = zoneOptions(draft.zone);
  const tariff = point?.tariff_id?.split(".")[1];
  const code = { class: "mono", spellcheck: "false", autocapitalize: "none" };
  const amount = { inputmode: "decimal", spellcheck: "false" };
  const degrees = (most) => ({ check: (text) => readDegrees(text, most), spellcheck: "false" }); // no `inputmode`: decimal keypads may lack the minus sign
  const description = {
    name: field("name", { check: (text) => needed(text, "new.needed"), required: true, maxlength: 200 }),
    ...(point === null && {
      node: field("node", { options: [] }),
      id: field("id", {
        check: (text) => (ID.test(text) ? { value: text } : { flaw: t("new.id_rule") }),
        required: true,
        maxlength: 64,
        ...code,
      }),
    }),
    address: field("address", { check: (text) => ({ value: text.trim() || null }), maxlength: 300 }),
    lat: field("lat", { ...degrees(90), onchange: splitPosition }),
    lon: field("lon", degrees(180)),
    zone: field("zone", { options: zones }),
    kw: field("kw", { check: (text) => (isChanged("kw") ? readPower(text) : {}), required: true, ...amount }),
    connector: field("connector", { options: connectors }),
    price: field("price", {
      check: (text) => (isChanged("price") || isChanged("currency") ? readRate(text, currency()) : {}),
      required: !tariff,
      placeholder: tariff && t("operator.tariff", { name: tariff }),
      ...amount,
    }),
    currency: field("currency", {
      check: () => (CURRENCY.test(currency()) ? { value: currency() } : { flaw: t("new.currency_rule") }),
      required: point !== null,
      maxlength: 3,
      spellcheck: "false",
      autocapitalize: "characters",
    }),
  };
  const readTerm = (name) => (text) =>
    !isChanged(name)
      ? {}
      : /^\s*\d{1,6}\s*$/.test(text)
        ? { value: Number(text) * TERM_UNITS_S[name] }
        : { flaw: t("new.whole") };
  const terms = Object.fromEntries(
    Object.keys(point === null ? {} : TERM_UNITS_S).map((name) => [
      name,
      field(name, { check: readTerm(name), inputmode: "numeric" }),
    ]),
  );
  const fields = { ...description, ...terms };
  const grid = (some) => h("div", { class: "fields" }, elementsOf(some));
  const button = h(
    "button",
    { type: "submit", class: "primary" },
    point === null ? [icon("plus"), t("new.create")] : t("points.save"),
  );
  const element = h(
    "form",
    { class: "card new-point", novalidate: true, onsubmit: insteadOfDefault(send) },
    grid(description),
    point !== null && [disclosure(t("new.terms"), grid(terms)), smallText(t("new.keeps"))],
    outcome,
    buttonRow(button),
  );

  function field(name, props) {
    return formField({
      id: `new-${name}`,
      label: t(`new.${name}`),
      value: draft[name] ?? writeDecimal(1.89),
      oninput: ({ target }) => changed(name, target.value),
      ...props,
    });
  }

  /** Return the typed currency. For a new point, an empty field stands for the only currency of the node's points. */
  function currency() {
    const typed = draft.currency.trim().toUpperCase();
    if (typed !== "" || point !== null) return typed;
    const ofNode = points.all().filter((other) => other.node === draft.node);
    return ofNode.every((other) => other.currency === ofNode[0].currency) ? (ofNode[0]?.currency ?? "") : "";
  }

  function fill(name, text) {
    draft[name] = text;
    fields[name].fill(text);
  }

  function splitPosition() {
    const [, lat, lon] = POSITION.exec(draft.lat) ?? [];
    if (lat === undefined) return;
    fill("lat", lat);
    fill("lon", lon);
  }

  function changed(name, value) {
    draft[name] = value;
    if (name === "name" && point === null && !isIdTyped) fill("id", slug(value));
    if (name === "id") isIdTyped = true;
  }

  /**
   * Return the parsed values, or null if any is invalid; then the errors are shown and the first such field has the
   * focus.
   */
  function read() {
    const values = readFields(fields);
    if (values === null || (values.lat === null) === (values.lon === null)) return values;
    const empty = values.lat === null ? fields.lat : fields.lon;
    empty.refuse(t("new.place_rule"));
    empty.reveal();
    return null;
  }

  /** Return the request's body, or null if the user has answered a question with no. */
  async function bodyOf(values) {
    const ifChanged = (name) => (isChanged(name) ? values[name] : undefined);
    const position = isChanged("lat") || isChanged("lon") ? await checkedPosition(values, point?.id) : {};
    if (position === null) return null;
    const { exact } = fields.price.read();
    const to = `${draft.price} ${values.currency}`;
    if (
      tariff &&
      values.price !== undefined &&
      !(await confirm(t("operator.leave_tariff", { name: point.name, tariff, to }), t("operator.far_set", { to })))
    )
      return null;
    return {
      id: point !== null ? undefined : values.node === "" ? values.id : `${values.node}.${values.id}`,
      name: ifChanged("name"),
      location: { ...position, address: ifChanged("address") },
      time_zone: ifChanged("zone"),
      max_power_w: values.kw,
      connector: ifChanged("connector"),
      currency: draft.currency.trim() === "" ? undefined : ifChanged("currency"), // the node knows all of its points
      terms: Object.fromEntries(Object.keys(terms).map((name) => [name, values[name]])),
      ...(exact === undefined
        ? { price_per_kwh_minor: values.price }
        : { tariff: await tariffOfPrice(point?.node ?? values.node, exact, values.currency) }),
    };
  }

  async function send() {
    const values = read();
    if (values === null) return;
    const refuse = (text) => setChildren(outcome, errorText(text));
    button.disabled = true;
    const body = await bodyOf(values).catch((error) => refuse(explain(error)) && null);
    if (body !== null) {
      const entry = submit(
        point === null
          ? { kind: "create", method: "POST", path: "/v1/points", body }
          : { kind: "change", method: "PATCH", path: `/v1/points/${point.id}`, body },
      );
      await showProgress(outcome, entry);
      setChildren(outcome);
      if (entry.state !== "done") refuse(failureText(entry));
      else {
        if (point === null) forgetDraft();
        onSaved(entry.answer);
      }
    }
    button.disabled = false;
  }

  function offer() {
    const ids = nodes();
    const { options } = fields.node.input;
    if (ids.length === options.length && ids.every((id, at) => options[at].value === id)) return;
    fields.node.offer(ids.map((id) => [id, id]));
    draft.node = ids.includes(draft.node) ? draft.node : (ids[0] ?? "");
    fields.node.fill(draft.node);
  }
  if (point === null) offer();
  return { element, offer };
}

/** Clear what names and locates a point. The next one most likely has the same server, hardware and price. */
function forgetDraft() {
  Object.assign(newDraft, { name: "", id: "", address: "", lat: "", lon: "" });
  isIdTyped = false;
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

const FAR_M = 300_000; // a position so far from all other points needs a confirmation

/** Resolve to the position to save: this one, or with latitude and longitude swapped; null if the user goes back. */
async function checkedPosition({ lat, lon }, id) {
  const others = points.all().filter((point) => point.id !== id && point.location.lat !== null);
  const nearest = (at) =>
    others
      .map((point) => ({ name: point.name, metres: metresBetween(at, point.location) }))
      .reduce((a, b) => (b.metres < a.metres ? b : a));
  if (lat === null || others.length === 0 || nearest({ lat, lon }).metres <= FAR_M) return { lat, lon };
  const swapped = { lat: lon, lon: lat };
  const isSwapped = Math.abs(lon) <= 90 && nearest(swapped).metres <= FAR_M;
  const say = (key, at) => t(key, { name: nearest(at).name, distance: distance(nearest(at).metres) });
  const choice = (name, isFirst) =>
    closingButton(t(`far.${name}`), name, { class: isFirst ? "primary" : null, autofocus: name === "back" });
  const choices = [isSwapped && choice("swap", true), choice("keep", !isSwapped), choice("back")];
  const question = joinWords([say("far.ask", { lat, lon }), isSwapped && say("far.swapped", swapped)]);
  return { swap: swapped, keep: { lat, lon } }[await choose(question, choices)] ?? null;
}

/** Return the options of a select of time zones, which include the present zone. */
export function zoneOptions(present) {
  const zones = new Set([present, OWN_ZONE, ...Intl.supportedValuesOf("timeZone")]);
  return [...zones].sort().map((zone) => [zone, zone.replaceAll("_", " ") || "–"]);
}
