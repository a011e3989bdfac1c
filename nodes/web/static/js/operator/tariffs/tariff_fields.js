// The fields of a tariff's short form. A tariff that they can't hold completely has to be edited as JSON.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { readDecimal, writeDecimal } from "../../core/amounts.js";
import { t, tOrNull } from "../../core/i18n.js";
import { linkButton, smallText, stack } from "../../core/ui/elements.js";
import { Field, needed, optional } from "../../core/ui/form.js";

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
const RARE = ["reservation.fee", "reservation.per_min", "reservation.no_show_fee", "min_price", "max_price", "text"];
/** The API's errors about a whole part of the tariff are shown at that part's first field. */
const ERROR_PATHS = { "idle.per_min": "idle", "reservation.fee": "reservation" };
const INCLUDED = { true: "YES", yes: "YES", false: "NO", no: "NO" };
const DAYS = ["", "mon-fri", "sat-sun", "mon-sat", "sun"];
let rowCount = 0;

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

const amountText = (value) => (value === undefined ? "" : writeDecimal(value));

/**
 * Return the inputs of a form for a tariff that `fitsFields`. `times` and `taxes` list the keys of their rows; the input
 * `from` of the row `row3` is `row3.from`.
 */
export function inputsOf(tariff) {
  const amountAt = (path) => amountText(path.split(".").reduce((part, key) => part?.[key], tariff));
  const inputs = Object.fromEntries(AMOUNTS.map((path) => [path, amountAt(path)]));
  function addRow(texts) {
    const row = newRowKey();
    for (const [name, text] of Object.entries(texts)) inputs[`${row}.${name}`] = text;
    return row;
  }
  const rates = tariff.vat === undefined ? (tariff.taxes ?? {}) : { VAT: tariff.vat };
  const times = (tariff.times ?? []).map((time) => addRow({ ...time, energy: amountText(time.energy) }));
  const taxes = Object.entries(rates).map(([name, percent]) => addRow({ name, percent: amountText(percent) }));
  const included = INCLUDED[String(tariff.tax_included ?? true).toLowerCase()];
  return { ...inputs, currency: tariff.currency, text: tariff.text, tax_included: included, times, taxes };
}

const newRowKey = () => `row${++rowCount}`;

/** Return the tariff of a form's checked `values`. */
export function tariffOf(values, { times, taxes }) {
  const tariff = {};
  for (const path of [...AMOUNTS, "currency", "text", "tax_included"].filter((each) => values[each] !== undefined)) {
    const [key, inner] = path.split(".");
    tariff[key] = inner === undefined ? values[path] : { ...tariff[key], [inner]: values[path] };
  }
  const membersOf = (row, names) => names.map((name) => [name, values[`${row}.${name}`]]);
  if (times.length > 0)
    tariff.times = times.map((row) => Object.fromEntries(membersOf(row, ["from", "until", "days", "energy"])));
  if (taxes.length > 0)
    tariff.taxes = Object.fromEntries(taxes.map((row) => [values[`${row}.name`], values[`${row}.percent`]]));
  else if (tariff.tax_included === "YES") delete tariff.tax_included;
  return tariff;
}

const AMOUNT = { check: optional(readDecimal), inputmode: "decimal", spellcheck: false };
const wire = (...fields) => h("div", { class: "wire" }, fields);
const part = (name, ...content) => h("fieldset", { class: "stack" }, h("legend", {}, t(`form.${name}`)), content);
const readCurrency = (text) =>
  /^[a-z]{3}$/i.test(text.trim()) ? { value: text.trim().toUpperCase() } : { flaw: t("new.currency_rule") };

/** The fields of a form that has the `inputsOf` a tariff. */
export function TariffFields({ form }) {
  const [hasRare] = useState(RARE.some((name) => form.values[name]));
  const field = (name, props) => h(Field, { form, name, label: t(`form.${name}`), check: optional(needed), ...props });
  const amounts = (...names) => names.map((name) => field(name, { ...AMOUNT, path: ERROR_PATHS[name] }));
  const currency = field("currency", { check: readCurrency, maxlength: 3, autocapitalize: "characters" });
  const included = field("tax_included", {
    options: [
      ["YES", t("form.gross")],
      ["NO", t("form.net")],
    ],
  });
  const rare = stack(
    wire(amounts("reservation.fee", "reservation.per_min", "reservation.no_show_fee")),
    wire(amounts("min_price", "max_price")),
    field("text", { maxlength: 512 }),
  );
  return stack(
    wire(amounts("energy", "per_min", "start_fee"), currency),
    part(
      "times",
      smallText(t("form.times_hint")),
      h(Rows, { form, name: "times", kind: "time", RowFields: TimeFields }),
    ),
    part("idle", smallText(t("form.idle_hint")), wire(amounts("idle.per_min", "idle.after_min", "idle.max"))),
    part("taxes", included, h(Rows, { form, name: "taxes", kind: "tax", RowFields: TaxFields })),
    h("details", { open: hasRare }, h("summary", {}, t("form.rare")), rare),
  );
}

/** Rows of fields that the user adds and removes. The form's input `name` lists their keys. */
function Rows({ form, name, kind, RowFields }) {
  const rows = form.values[name];
  const [added, setAdded] = useState(null);
  const addedRow = useRef(null);
  const addButton = useRef(null);
  useLayoutEffect(() => addedRow.current?.querySelector("input").focus(), [added]);
  function add() {
    const row = newRowKey();
    form.set({ [name]: [...rows, row] });
    setAdded(row);
  }
  function remove(row) {
    form.set({ [name]: rows.filter((other) => other !== row) });
    addButton.current.focus();
  }
  const group = (row, at) =>
    h(
      "div",
      { key: row, ref: row === added ? addedRow : null, class: "wire", role: "group", "aria-label": t(`form.${kind}`) },
      h(RowFields, { form, row, at }),
      linkButton(t("form.remove"), () => remove(row)),
    );
  return h("div", {}, stack(rows.map(group)), linkButton(t(`form.add_${kind}`), add, { ref: addButton }));
}

function TimeFields({ form, row, at }) {
  const field = (name, props) =>
    h(Field, {
      form,
      name: `${row}.${name}`,
      path: `times.${at}.${name}`,
      label: t(`form.${name}`),
      check: optional(needed),
      ...props,
    });
  const [days] = useState(() => [...new Set([...DAYS, form.values[`${row}.days`] ?? ""])]);
  return [
    field("from", { type: "time" }),
    field("until", { type: "time" }),
    field("days", { options: days.map((each) => [each, tOrNull(`days_of.${each || "all"}`) ?? each]) }),
    field("energy", { ...AMOUNT, check: readDecimal }),
  ];
}

function TaxFields({ form, row }) {
  const nameIn = (each) => form.values[`${each}.name`]?.trim() ?? "";
  const isRepeated = () => form.values.taxes.some((other) => other !== row && nameIn(other) === nameIn(row));
  const checkName = (text) => (isRepeated() ? { flaw: t("form.tax_twice") } : needed(text));
  const percent = { ...AMOUNT, check: readPercent, path: `taxes.${nameIn(row)}` };
  return [
    h(Field, { form, name: `${row}.name`, label: t("form.tax_name"), check: checkName, maxlength: 40 }),
    h(Field, { form, name: `${row}.percent`, label: t("form.percent"), ...percent }),
  ];
}

/** Read a tax rate. A typed percent sign is kept, because it tells the node that a rate such as 0.19 % is meant. */
function readPercent(text) {
  const number = text.trim().replace(/%$/, "");
  const result = readDecimal(number);
  return result.flaw !== undefined || number === text.trim() ? result : { value: `${result.value} %` };
}
