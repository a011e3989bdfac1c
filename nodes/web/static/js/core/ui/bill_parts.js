// The parts of a bill, for receipts and for the operator's pages of charges and tariffs.

import { h } from "preact";
import { tariffLine } from "../estimate.js";
import { joinWords, money, quantity, unitPrice } from "../format.js";
import { t, tOrNull } from "../i18n.js";
import { addStyles } from "../page.js";
import { caption, definition, linkTo, stack } from "./elements.js";
import { warningNote } from "./icons.js";

await addStyles("billing.css");

/** Return what a bill's line is for. */
export function lineName({ kind, unit, unit_price: price }) {
  if (kind === "limit") return t(price.startsWith("-") ? "line.most" : "line.least");
  if (kind === "reservation" && unit === "") return t("line.reservation_fee");
  return tOrNull(`line.${kind}`) ?? kind;
}

/** Return how a line's amount comes about: 20.5 kWh × €0.25/kWh; empty for a fee. */
const lineFactors = (line, currency) =>
  line.unit === ""
    ? ""
    : `${quantity(line.quantity)} ${line.unit} × ${unitPrice(line.unit_price, currency, line.unit)}`;

const link = (id) => linkTo(`#/receipt/${id}`, id);

export const billFacts = (rows) =>
  h(
    "dl",
    { class: "receipt-facts" },
    rows.filter(([, value]) => value).map(([key, value]) => definition(t(`receipt.${key}`), value)),
  );

/** Return how a bill comes about, for a page that names its charge. */
export const billParts = (bill) => stack(billRelations(bill), billAmounts(bill), billTariff(bill));

export const billTariff = (bill) =>
  billFacts([["tariff", tariffLine(bill.tariff) + (bill.tariff_id === null ? "" : ` (${bill.tariff_id})`)]]);

/** Return what the bill cancels or replaces and why, and what has replaced it. */
export function billRelations(bill) {
  const earlier = bill.credits ?? bill.replaces;
  const why = joinWords([
    tOrNull(`cause.${bill.cause}`),
    bill.reason && t("receipt.reason", { by: bill.issued_by, reason: bill.reason }),
  ]);
  return [
    bill.kind === "bill" &&
      bill.replaced_by !== null &&
      warningNote(h("p", {}, t("receipt.replaced"), " ", link(bill.replaced_by))),
    (earlier !== null || why !== "") &&
      h(
        "p",
        { class: "note plain-note" },
        h(
          "span",
          {},
          earlier !== null && [
            t(bill.credits === null ? "receipt.replaces" : "receipt.credits"),
            " ",
            link(earlier),
            ". ",
          ],
          why,
        ),
      ),
  ];
}

/** Return the table of lines and taxes. Lines are net if the tariff's prices are, so that each is its quantity times its price. */
export function billAmounts(bill) {
  const { currency, lines, taxes } = bill;
  const row = (name, note, minor, kind = null) =>
    h(
      "tr",
      { class: kind },
      h("th", { scope: "row" }, name, note && caption(note)),
      h("td", {}, money(minor, currency)),
    );
  const isNet = bill.has_net_prices && taxes.length > 0;
  const noteOf = (line) =>
    [
      lineFactors(line, currency),
      Number(line.step_surplus) !== 0 &&
        t("receipt.surplus", { amount: `${quantity(line.step_surplus)} ${line.unit}` }),
    ]
      .filter(Boolean)
      .join(", ");
  const taxRows = taxes.map((tax) =>
    row(
      `${tax.name} ${quantity(tax.percent)} %`,
      t("receipt.base", { amount: money(tax.base_minor, currency) }),
      tax.amount_minor,
      "tax",
    ),
  );
  const net = taxes.length > 0 && row(t("receipt.net"), "", bill.excl_minor, isNet ? "subtotal" : "tax");
  const total = row(t("receipt.total"), currency, bill.incl_minor, "total");
  return h(
    "table",
    { class: "amounts" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "col" }, t("receipt.item")),
        h("th", { scope: "col" }, t(isNet ? "receipt.net" : "receipt.amount")),
      ),
    ),
    h(
      "tbody",
      {},
      lines.map((line) => row(lineName(line), noteOf(line), isNet ? line.excl_minor : line.incl_minor)),
      isNet ? [net, taxRows, total] : [total, net, taxRows],
    ),
  );
}
