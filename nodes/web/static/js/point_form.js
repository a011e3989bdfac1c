// Form for a new point. Its input is kept until the point has been created.

import { readDegrees, readPower, readRate, writePrice } from "./amounts.js";
import { h, setChildren } from "./dom.js";
import { tariffOfPrice } from "./exact_price.js";
import { CONNECTOR_IDS, connectorName } from "./filters.js";
import { formField } from "./form_field.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { submit } from "./outbox.js";
import { explain, explainFailure } from "./problems.js";
import { progress } from "./progress.js";

const ID = /^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$/;
const CURRENCY = /^[A-Z]{3}$/;
const EMPTY = { name: "", node: "", id: "", address: "", lat: "", lon: "", zone: Intl.DateTimeFormat().resolvedOptions().timeZone, kw: "22", connector: "IEC_62196_T2", price: null, currency: "BRL" };
const draft = { ...EMPTY };
let isIdTyped = false;

/** Return `{element, offer}`. `offer()` updates the choice of nodes. */
export function pointForm({ nodes, onCreated }) {
  const outcome = h("div", { class: "outcome", "aria-live": "polite" });
  const connectors = CONNECTOR_IDS.map((id) => [id, connectorName({ connector: id })]);
  const code = { class: "mono", spellcheck: "false", autocapitalize: "none" };
  const amount = { inputmode: "decimal", spellcheck: "false" };
  const degrees = (most) => ({ check: (text) => readDegrees(text, most), spellcheck: "false" }); // no `inputmode`: decimal keypads may lack the minus sign
  const fields = {
    name: field("name", { check: (text) => (text.trim() === "" ? { flaw: t("new.needed") } : { value: text.trim() }), required: true, maxlength: 200 }),
    node: field("node", { options: [] }),
    id: field("id", { check: (text) => (ID.test(text) ? { value: text } : { flaw: t("new.id_rule") }), required: true, maxlength: 64, ...code }),
    address: field("address", { check: (text) => ({ value: text.trim() || null }), maxlength: 300 }),
    lat: field("lat", degrees(90)),
    lon: field("lon", degrees(180)),
    zone: field("zone", { options: [...new Set([EMPTY.zone, ...Intl.supportedValuesOf("timeZone")])].sort().map((zone) => [zone, zone.replaceAll("_", " ")]) }),
    kw: field("kw", { check: readPower, required: true, ...amount }),
    connector: field("connector", { options: connectors }),
    price: field("price", { check: (text) => readRate(text, currency()), required: true, ...amount }),
    currency: field("currency", { check: () => (CURRENCY.test(currency()) ? { value: currency() } : { flaw: t("new.currency_rule") }), required: true, maxlength: 3, spellcheck: "false", autocapitalize: "characters" }),
  };
  const button = h("button", { type: "submit", class: "primary" }, icon("plus"), t("new.create"));
  const element = h(
    "form",
    { class: "card new-point", novalidate: true, onsubmit: (event) => { event.preventDefault(); send(); } },
    h("div", { class: "fields" }, Object.values(fields).map((each) => each.element)),
    outcome, h("div", { class: "buttons" }, button),
  );

  function field(name, props) {
    const made = formField({ id: `new-${name}`, label: t(`new.${name}`), oninput: () => changed(name, made.input.value), ...props });
    made.fill(shown(name));
    return made;
  }

  function currency() {
    return draft.currency.trim().toUpperCase();
  }

  function changed(name, value) {
    draft[name] = value;
    if (name === "name" && !isIdTyped) fields.id.fill((draft.id = slug(value)));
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
    wrong[0]?.input.focus();
    return wrong.length === 0 ? values : null;
  }

  async function send() {
    const values = read();
    if (values === null) return;
    const body = {
      id: values.node === "" ? values.id : `${values.node}.${values.id}`,
      name: values.name,
      location: { lat: values.lat, lon: values.lon, address: values.address },
      time_zone: values.zone,
      max_power_w: values.kw,
      connector: values.connector,
      currency: values.currency,
    };
    button.disabled = true;
    const { exact } = fields.price.read();
    try {
      Object.assign(body, exact === undefined ? { price_per_kwh_minor: values.price } : { tariff: await tariffOfPrice(values.node, exact, values.currency) });
    } catch (error) {
      button.disabled = false;
      setChildren(outcome, h("p", { class: "error", role: "alert" }, explain(error)));
      return;
    }
    const entry = submit({ kind: "create", method: "POST", path: "/v1/points", body });
    setChildren(outcome, progress(entry));
    await entry.finished;
    button.disabled = false;
    setChildren(outcome);
    if (entry.state === "done") {
      onCreated(entry.answer);
      empty();
    } else setChildren(outcome, h("p", { class: "error", role: "alert" }, explainFailure(entry)));
  }

  function empty() {
    Object.assign(draft, EMPTY, { node: draft.node });
    isIdTyped = false;
    for (const [name, each] of Object.entries(fields)) each.fill(shown(name));
  }

  function offer() {
    const ids = nodes();
    const { options } = fields.node.input;
    if (ids.length === options.length && ids.every((id, at) => options[at].value === id)) return;
    fields.node.offer(ids.map((id) => [id, id]));
    draft.node = ids.includes(draft.node) ? draft.node : (ids[0] ?? "");
    fields.node.fill(draft.node);
  }
  offer();
  return { element, offer };
}

/** Return a field's initial text: the draft's, or the default price in the page's language. */
const shown = (name) => draft[name] ?? writePrice(189, EMPTY.currency);

/** Derive an id from a name: "Praça da Sé 1" -> "praca-da-se-1". */
export function slug(name) {
  return name.normalize("NFD").replaceAll(/\p{M}/gu, "").toLowerCase().replaceAll(/[^a-z0-9]+/g, "-").replace(/^-+/, "").slice(0, 64).replace(/-+$/, "");
}
