// Form for a new point, or for the correction of one. A new one's input is kept until the point has been created.

import { readDegrees, readPower, readRate, writeDecimal, writePrice } from "./amounts.js";
import { confirm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { tariffOfPrice } from "./exact_price.js";
import { checkedPosition } from "./far_position.js";
import { CONNECTOR_IDS, connectorName } from "./filters.js";
import { formField } from "./form_field.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { submit } from "./outbox.js";
import { explain, explainFailure } from "./problems.js";
import { progress } from "./progress.js";

const ID = /^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$/;
const CURRENCY = /^[A-Z]{3}$/;
const POSITION = /^\s*([-−]?\d+\.\d+)\s*,\s*([-−]?\d+\.\d+)\s*$/; // as maps copy it
const TERM_UNITS_S = { no_show_s: 60, early_start_s: 60, late_stop_s: 60, cancel_until_s: 60, min_window_s: 60, max_window_s: 60, horizon_s: 86_400, max_reservations: 1, max_reserved_s: 60 };
const EMPTY = { name: "", node: "", id: "", address: "", lat: "", lon: "", zone: Intl.DateTimeFormat().resolvedOptions().timeZone, kw: "22", connector: "IEC_62196_T2", price: null, currency: "BRL" };
const newDraft = { ...EMPTY };
let isIdTyped = false;

/** Return `{element, offer}`. With a `point`, only what the user changes is sent. `offer()` updates the choice of nodes. */
export function pointForm({ nodes = () => [], point = null, onSaved }) {
  const before = point === null ? {} : textsOf(point);
  const draft = point === null ? newDraft : { ...before };
  const isChanged = (name) => draft[name] !== before[name];
  const outcome = h("div", { class: "outcome", "aria-live": "polite" });
  const connectors = [...new Set([...CONNECTOR_IDS, draft.connector])].map((id) => [id, connectorName(CONNECTOR_IDS.includes(id) ? { connector: id } : point)]);
  const zones = [...new Set([draft.zone, EMPTY.zone, ...Intl.supportedValuesOf("timeZone")])].sort().map((zone) => [zone, zone.replaceAll("_", " ") || "–"]);
  const tariff = point?.tariff_id?.split(".")[1];
  const code = { class: "mono", spellcheck: "false", autocapitalize: "none" };
  const amount = { inputmode: "decimal", spellcheck: "false" };
  const degrees = (most) => ({ check: (text) => readDegrees(text, most), spellcheck: "false" }); // no `inputmode`: decimal keypads may lack the minus sign
  const description = {
    name: field("name", { check: (text) => (text.trim() === "" ? { flaw: t("new.needed") } : { value: text.trim() }), required: true, maxlength: 200 }),
    ...(point === null && {
      node: field("node", { options: [] }),
      id: field("id", { check: (text) => (ID.test(text) ? { value: text } : { flaw: t("new.id_rule") }), required: true, maxlength: 64, ...code }),
    }),
    address: field("address", { check: (text) => ({ value: text.trim() || null }), maxlength: 300 }),
    lat: field("lat", { ...degrees(90), onchange: splitPosition }),
    lon: field("lon", degrees(180)),
    zone: field("zone", { options: zones }),
    kw: field("kw", { check: (text) => (isChanged("kw") ? readPower(text) : {}), required: true, ...amount }),
    connector: field("connector", { options: connectors }),
    price: field("price", { check: (text) => (isChanged("price") || isChanged("currency") ? readRate(text, currency()) : {}), required: !tariff, placeholder: tariff && t("operator.tariff", { name: tariff }), ...amount }),
    currency: field("currency", { check: () => (CURRENCY.test(currency()) ? { value: currency() } : { flaw: t("new.currency_rule") }), required: true, maxlength: 3, spellcheck: "false", autocapitalize: "characters" }),
  };
  const readTerm = (name) => (text) => (!isChanged(name) ? {} : /^\s*\d{1,6}\s*$/.test(text) ? { value: Number(text) * TERM_UNITS_S[name] } : { flaw: t("new.whole") });
  const terms = Object.fromEntries(Object.keys(point === null ? {} : TERM_UNITS_S).map((name) => [name, field(name, { check: readTerm(name), inputmode: "numeric" })]));
  const fields = { ...description, ...terms };
  const grid = (some) => h("div", { class: "fields" }, Object.values(some).map((each) => each.element));
  const button = h("button", { type: "submit", class: "primary" }, point === null ? [icon("plus"), t("new.create")] : t("points.save"));
  const element = h(
    "form",
    { class: "card new-point", novalidate: true, onsubmit: (event) => { event.preventDefault(); send(); } },
    grid(description),
    point !== null && [h("details", {}, h("summary", {}, t("new.terms")), grid(terms)), h("p", { class: "soft small" }, t("new.keeps"))],
    outcome, h("div", { class: "buttons" }, button),
  );

  function field(name, props) {
    const made = formField({ id: `new-${name}`, label: t(`new.${name}`), oninput: () => changed(name, made.input.value), ...props });
    made.fill(draft[name] ?? writePrice(189, EMPTY.currency));
    return made;
  }

  function currency() {
    return draft.currency.trim().toUpperCase();
  }

  function splitPosition() {
    const [, lat, lon] = POSITION.exec(draft.lat) ?? [];
    if (lat === undefined) return;
    fields.lat.fill((draft.lat = lat));
    fields.lon.fill((draft.lon = lon));
  }

  function changed(name, value) {
    draft[name] = value;
    if (name === "name" && point === null && !isIdTyped) fields.id.fill((draft.id = slug(value)));
    if (name === "id") isIdTyped = true;
  }

  /**
   * Return the parsed values, or null if any is invalid; then the errors are shown and the first such field has the
   * focus.
   */
  function read() {
    const values = {};
    const wrong = [];
    for (const [name, each] of Object.entries(fields)) {
      const { value, flaw } = each.read();
      values[name] = value;
      if (flaw !== undefined) wrong.push(each);
    }
    if (wrong.length === 0 && (values.lat === null) !== (values.lon === null)) {
      wrong.push(values.lat === null ? fields.lat : fields.lon);
      wrong[0].refuse(t("new.place_rule"));
    }
    wrong[0]?.reveal();
    return wrong.length === 0 ? values : null;
  }

  /** Return the request's body, or null if the user has answered a question with no. */
  async function bodyOf(values) {
    const ifChanged = (name) => (isChanged(name) ? values[name] : undefined);
    const position = isChanged("lat") || isChanged("lon") ? await checkedPosition(values, point?.id) : {};
    if (position === null) return null;
    const { exact } = fields.price.read();
    const to = `${draft.price} ${values.currency}`;
    if (tariff && values.price !== undefined && !(await confirm(t("operator.leave_tariff", { name: point.name, tariff, to }), t("operator.far_set", { to }), t("cancel")))) return null;
    return {
      id: point !== null ? undefined : values.node === "" ? values.id : `${values.node}.${values.id}`,
      name: ifChanged("name"),
      location: { ...position, address: ifChanged("address") },
      time_zone: ifChanged("zone"),
      max_power_w: values.kw,
      connector: ifChanged("connector"),
      currency: ifChanged("currency"),
      terms: Object.fromEntries(Object.keys(terms).map((name) => [name, values[name]])),
      ...(exact === undefined ? { price_per_kwh_minor: values.price } : { tariff: await tariffOfPrice(point?.node ?? values.node, exact, values.currency) }),
    };
  }

  async function send() {
    const values = read();
    if (values === null) return;
    const refuse = (text) => setChildren(outcome, h("p", { class: "error", role: "alert" }, text));
    button.disabled = true;
    const body = await bodyOf(values).catch((error) => refuse(explain(error)) && null);
    if (body !== null) {
      const entry = submit(point === null ? { kind: "create", method: "POST", path: "/v1/points", body } : { kind: "change", method: "PATCH", path: `/v1/points/${point.id}`, body });
      setChildren(outcome, progress(entry));
      await entry.finished;
      setChildren(outcome);
      if (entry.state !== "done") refuse(explainFailure(entry));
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
    ...Object.fromEntries(Object.entries(TERM_UNITS_S).map(([term, unitS]) => [term, writeDecimal((terms[term] ?? 0) / unitS)])),
  };
}

/** Derive an id from a name: "Praça da Sé 1" -> "praca-da-se-1". */
export function slug(name) {
  return name.normalize("NFD").replaceAll(/\p{M}/gu, "").toLowerCase().replaceAll(/[^a-z0-9]+/g, "-").replace(/^-+/, "").slice(0, 64).replace(/-+$/, "");
}
