// The fields of a tariff's short form. A tariff that they can't hold completely has to be edited as JSON.

import { readDecimal, writeDecimal } from "../../core/amounts.js";
import { elementsOf, h, linkButton, smallText, stack } from "../../core/dom.js";
import { formField, needed, optional } from "../../core/form_field.js";
import { t, tOrNull } from "../../core/i18n.js";

const AMOUNTS = [
  "energy",
  "per_min",
  "start_fee",
  "idle.per_min",
  "idle.after_min",
  "idle.max",
  "reservation.fee",
  "reservation.per_min",
  "reservation.no_show_fee",
  "min_price",
  "max_price",
];
const INCLUDED = { true: "YES", yes: "YES", false: "NO", no: "NO" };
const DAYS = ["", "mon-fri", "sat-sun", "mon-sat", "sun"];
let fieldCount = 0;

const isMapping = (value) => typeof value === "object" && value !== null && !Array.isArray(value);
const isAmount = (value) => ["number", "string"].includes(typeof value) && /^\d{1,7}(\.\d{1,6})?$/.test(String(value));
const isText = (value) => typeof value === "string" && !/[\r\n]/.test(value);
const isTime = (value) => /^([01]\d|2[0-3]):[0-5]\d$/.test(value);
const hasOnly = (value, checks) =>
  isMapping(value) && Object.entries(value).every(([key, each]) => Object.hasOwn(checks, key) && checks[key](each));
const amounts = (...keys) => Object.fromEntries(keys.map((key) => [key, isAmount]));

/** Whether the fields can hold all of a tariff. */
export const fitsFields = (tariff) =>
  hasOnly(tariff, {
    ...amounts("energy", "per_min", "start_fee", "min_price", "max_price"),
    currency: isText,
    text: isText,
    idle: (idle) => hasOnly(idle, amounts("per_min", "after_min", "max")),
    reservation: (reservation) => hasOnly(reservation, amounts("fee", "per_min", "no_show_fee")),
    times: (times) =>
      Array.isArray(times) &&
      times.every((each) => hasOnly(each, { from: isTime, until: isTime, days: isText, energy: isAmount })),
    vat: (vat) => isAmount(vat) && tariff.taxes === undefined,
    taxes: (taxes) => isMapping(taxes) && Object.values(taxes).every(isAmount),
    tax_included: (value) => Object.hasOwn(INCLUDED, String(value).toLowerCase()),
  });

const field = (key, value, props) =>
  formField({
    id: `tariff-field-${++fieldCount}`,
    label: t(`form.${key}`),
    value: value ?? "",
    check: optional(needed),
    ...props,
  });

const amountField = (key, value, check = optional(readDecimal)) =>
  field(key, value === undefined ? "" : writeDecimal(value), { check, inputmode: "decimal", spellcheck: "false" });

/** Return `{element, rows}`: rows of fields that the user adds and removes. `fieldsOf(item)` returns a row's fields by name. */
function rowList(kind, items, fieldsOf, onChange) {
  const rows = [];
  const list = stack();
  const more = linkButton(t(`form.add_${kind}`), () => Object.values(add({}))[0].input.focus());
  function add(item) {
    const fields = fieldsOf(item);
    const remove = linkButton(t("form.remove"), () => {
      rows.splice(rows.indexOf(fields), 1);
      row.remove();
      more.focus();
      onChange();
    });
    const row = h("div", { class: "wire", role: "group", "aria-label": t(`form.${kind}`) }, elementsOf(fields), remove);
    rows.push(fields);
    list.append(row);
    return fields;
  }
  items.forEach(add);
  return { rows, element: h("div", {}, list, more) };
}

/** Read a tax rate. A typed percent sign is kept, because it tells the node that a rate such as 0.19 % is meant. */
function readPercent(text) {
  const number = text.trim().replace(/%$/, "");
  const result = readDecimal(number);
  return result.flaw !== undefined || number === text.trim() ? result : { value: `${result.value} %` };
}

const timeFields = ({ from, until, days = "", energy }) => ({
  from: field("from", from, { type: "time" }),
  until: field("until", until, { type: "time" }),
  days: field("days", days, {
    options: [...new Set([...DAYS, days])].map((each) => [each, tOrNull(`days_of.${each || "all"}`) ?? each]),
  }),
  energy: amountField("energy", energy, readDecimal),
});

/**
 * Return `{element, byPath, read}` for a tariff that `fitsFields`. `byPath()` returns the fields by the paths of the API's errors;
 * `read()` returns the tariff, or null after showing errors. `onChange` is called when a row is removed.
 */
export function tariffFields(tariff, onChange) {
  const fields = Object.fromEntries(
    AMOUNTS.map((path) => [
      path,
      amountField(
        path,
        path.split(".").reduce((part, key) => part?.[key], tariff),
      ),
    ]),
  );
  fields.currency = field("currency", tariff.currency, {
    check: (text) =>
      /^[a-z]{3}$/i.test(text.trim()) ? { value: text.trim().toUpperCase() } : { flaw: t("new.currency_rule") },
    maxlength: 3,
    autocapitalize: "characters",
  });
  fields.text = field("text", tariff.text, { maxlength: 512 });
  fields.tax_included = field("tax_included", INCLUDED[String(tariff.tax_included ?? true).toLowerCase()], {
    options: [
      ["YES", t("form.gross")],
      ["NO", t("form.net")],
    ],
  });
  const times = rowList("time", tariff.times ?? [], timeFields, onChange);
  const isRepeated = (text) => taxes.rows.filter(({ name }) => name.input.value.trim() === text.trim()).length > 1;
  const taxFields = ({ name, percent }) => ({
    name: field("tax_name", name, {
      check: (text) => (isRepeated(text) ? { flaw: t("form.tax_twice") } : needed(text)),
      maxlength: 40,
    }),
    percent: amountField("percent", percent, readPercent),
  });
  const taxes = rowList(
    "tax",
    Object.entries(tariff.vat === undefined ? (tariff.taxes ?? {}) : { VAT: tariff.vat }).map(([name, percent]) => ({
      name,
      percent,
    })),
    taxFields,
    onChange,
  );

  const wire = (...paths) =>
    h(
      "div",
      { class: "wire" },
      paths.map((path) => fields[path].element),
    );
  const part = (name, ...content) => h("fieldset", { class: "stack" }, h("legend", {}, t(`form.${name}`)), content);
  const hint = (name) => smallText(t(`form.${name}`));
  const rare = ["reservation.fee", "reservation.per_min", "reservation.no_show_fee", "min_price", "max_price", "text"];
  const element = stack(
    wire("energy", "per_min", "start_fee", "currency"),
    part("times", hint("times_hint"), times.element),
    part("idle", hint("idle_hint"), wire("idle.per_min", "idle.after_min", "idle.max")),
    part("taxes", fields.tax_included.element, taxes.element),
    h(
      "details",
      { open: rare.some((path) => fields[path].input.value !== "") },
      h("summary", {}, t("form.rare")),
      stack(wire(...rare.slice(0, 3)), wire("min_price", "max_price"), fields.text.element),
    ),
  );

  function byPath() {
    const all = { ...fields, idle: fields["idle.per_min"], reservation: fields["reservation.fee"] };
    for (const [at, row] of times.rows.entries()) {
      for (const [name, input] of Object.entries(row)) all[`times.${at}.${name}`] = input;
    }
    for (const { name, percent } of taxes.rows) all[`taxes.${name.input.value.trim()}`] = percent;
    return all;
  }

  function read() {
    let isValid = true;
    function readValue(each) {
      const { value, flaw } = each.read();
      isValid &&= flaw === undefined;
      return value;
    }
    const result = {};
    for (const [path, input] of Object.entries(fields)) {
      const [key, inner] = path.split(".");
      const value = readValue(input);
      if (value !== undefined) result[key] = inner === undefined ? value : { ...result[key], [inner]: value };
    }
    if (times.rows.length > 0)
      result.times = times.rows.map((row) =>
        Object.fromEntries(Object.entries(row).map(([name, each]) => [name, readValue(each)])),
      );
    if (taxes.rows.length > 0)
      result.taxes = Object.fromEntries(taxes.rows.map(({ name, percent }) => [readValue(name), readValue(percent)]));
    else if (result.tax_included === "YES") delete result.tax_included;
    return isValid ? result : null;
  }

  return { element, byPath, read };
}
