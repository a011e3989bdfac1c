// Texts and styles that receipts and the pages of tariffs share. None of these modules is part of a first visit.

import { billingEn } from "./billing_en.js";
import { billingPt } from "./billing_pt.js";
import { quantity, unitPrice } from "./format.js";
import { addTexts, t, tOrNull } from "./i18n.js";
import { addStyles } from "./lazy_view.js";

addTexts({ en: billingEn, "pt-BR": billingPt });
await addStyles("billing.css");

/** Return what a bill's line is for. */
export function lineName({ kind, unit, unit_price: price }) {
  if (kind === "limit") return t(price.startsWith("-") ? "line.most" : "line.least");
  if (kind === "reservation" && unit === "") return t("line.reservation_fee");
  return tOrNull(`line.${kind}`) ?? kind;
}

/** Return how a line's amount comes about: 20.5 kWh × €0.25/kWh; empty for a fee. */
export const lineFactors = (line, currency) => (line.unit === "" ? "" : `${quantity(line.quantity)} ${line.unit} × ${unitPrice(line.unit_price, currency, line.unit)}`);

/** The check of a form field that must not be empty. */
export const needed = (text) => (text.trim() === "" ? { flaw: t("field.needed") } : { value: text.trim() });

/** Return the check of a form field that may be empty; its value is then undefined. */
export const optional = (check) => (text) => (text.trim() === "" ? {} : check(text));

/** Return the values of form fields by name, or null: then the errors are shown, and the first has the focus. */
export function readFields(fields) {
  const results = Object.entries(fields).map(([name, field]) => ({ name, field, ...field.read() }));
  const wrong = results.find(({ flaw }) => flaw !== undefined);
  wrong?.field.reveal();
  return wrong === undefined ? Object.fromEntries(results.map(({ name, value }) => [name, value])) : null;
}
