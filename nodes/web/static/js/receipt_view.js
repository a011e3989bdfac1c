// A bill or a credit as a page to read and to print.

import { apiUrl, get, query } from "./api.js";
import { lineFactors, lineName } from "./billing.js";
import { h, setChildren } from "./dom.js";
import { money, quantity, zoneName } from "./format.js";
import { language, t, tOrNull } from "./i18n.js";
import { icon } from "./icons.js";
import { isOperator, mayManage } from "./identity.js";
import { companyOf } from "./point_store.js";
import { explain } from "./problems.js";
import { tariffLine } from "./tariff_line.js";
import { toast } from "./toast.js";
import { zoneOf } from "./zones.js";

const BILL_ID = /^[a-z0-9-]+\.b\d+$/;

const link = (id) => h("a", { href: `#/receipt/${id}` }, id);
const kwh = (wh) => `${quantity(wh / 1000)} kWh`;
const facts = (rows) => h("dl", { class: "receipt-facts" }, rows.filter(([, value]) => value).map(([key, value]) => h("div", {}, h("dt", {}, t(`receipt.${key}`)), h("dd", {}, value))));

/** Show the bill with this id, or the present one of the session with this id. Returns a function that ends the view. */
export function receiptView(place, id) {
  let isOver = false;
  const title = h("h1", { tabindex: -1 }, t("receipt.title"));
  const content = h("div", { class: "stack" }, h("p", { class: "skeleton" }));
  const actions = h("div", { class: "buttons" });
  const back = h("a", { class: "back", href: "#/mine" }, icon("back"), t("mine.title"));
  setChildren(place, h("div", { class: "page receipt-page" }, h("div", { class: "split screen-only" }, back, actions), h("article", { class: "card receipt" }, title, content)));

  async function read() {
    const billId = BILL_ID.test(id) ? id : (await get(`/v1/bills${query({ session_id: id, current: true, limit: 1, totals: false })}`)).items[0]?.id;
    if (billId === undefined) return setChildren(content, h("p", {}, t("receipt.none")));
    const bill = await get(`/v1/bills/${billId}`);
    const signed = bill.signed_values === null ? null : await get(bill.signed_values).catch(() => ({ verdict: "away", values: [] }));
    if (isOver) return undefined;
    history.replaceState(history.state, "", `#/receipt/${bill.id}`);
    setChildren(title, t(bill.kind === "credit" ? "receipt.credit" : "receipt.title"), " ", h("span", { class: "soft" }, bill.id));
    document.title = `${title.textContent} · Recarga`;
    setChildren(actions, correctionButtons(bill), h("button", { type: "button", class: "primary", onclick: () => print() }, t("receipt.print")));
    return setChildren(content, relations(bill), details(bill), amounts(bill), tariff(bill), signed?.verdict && signedValues(bill, signed));
  }

  read().catch((error) => setChildren(content, h("p", { class: "error", role: "alert" }, explain(error))));
  return () => (isOver = true);
}

/** Return the buttons that correct and refund a bill, if the user may. `onIssued` replaces the way to the new receipt. */
export function correctionButtons(bill, onIssued = undefined) {
  if (!isOperator() || !mayManage(bill.id.split(".")[0]) || bill.kind !== "bill" || bill.replaced_by !== null) return [];
  const open = (name) => import("./bill_dialogs.js").then((dialogs) => dialogs[name](bill, onIssued), (error) => toast(explain(error), "bad"));
  return ["correct", "refund"].map((name) => h("button", { type: "button", onclick: () => open(name) }, t(`receipt.${name}`)));
}

/** Return how a bill comes about, for a page that names its charge. */
export const billParts = (bill) => h("div", { class: "stack" }, relations(bill), amounts(bill), tariff(bill));

const tariff = (bill) => facts([["tariff", tariffLine(bill.tariff.summary) + (bill.tariff_id === null ? "" : ` (${bill.tariff_id})`)]]);

/** Return what the bill cancels or replaces and why, and what has replaced it. */
function relations(bill) {
  const earlier = bill.credits ?? bill.replaces;
  const why = [tOrNull(`cause.${bill.cause}`), bill.reason && t("receipt.reason", { by: bill.issued_by, reason: bill.reason })].filter(Boolean).join(" ");
  return [
    bill.kind === "bill" && bill.replaced_by !== null && h("div", { class: "note bad" }, icon("warn"), h("p", {}, t("receipt.replaced"), " ", link(bill.replaced_by))),
    (earlier !== null || why !== "") && h("p", { class: "note plain-note" }, h("span", {}, earlier !== null && [t(bill.credits === null ? "receipt.replaces" : "receipt.credits"), " ", link(earlier), ". "], why)),
  ];
}

function details(bill) {
  const timeZone = zoneOf(bill);
  const format = new Intl.DateTimeFormat(language(), { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23", timeZone });
  const at = (ms) => [format.format(ms), " ", h("small", { class: "soft offset" }, zoneName(ms, timeZone, "shortOffset"))];
  return facts([
    ["company", bill.place.company ?? companyOf(bill.id.split(".")[0])],
    ["issued", at(bill.issued_ms)],
    ["point", [bill.place.name, bill.place.address, bill.point_id].filter(Boolean).join(" · ")],
    ["driver", [bill.driver_id, bill.id_tag && t("unassigned.card", { tag: bill.id_tag })].filter(Boolean).join(" · ")],
    ["start", at(bill.started_ms)],
    ["end", at(bill.ended_ms)],
    ["energy", kwh(bill.energy_wh)],
  ]);
}

/** Return the table of lines and taxes. Lines are net if the tariff's prices are, so that each is its quantity times its price. */
function amounts(bill) {
  const { currency, lines, taxes } = bill;
  const row = (name, note, minor, kind = null) => h("tr", { class: kind }, h("th", { scope: "row" }, name, note && h("small", { class: "soft" }, note)), h("td", {}, money(minor, currency)));
  const isNet = bill.has_net_prices && taxes.length > 0;
  const noteOf = (line) => [lineFactors(line, currency), Number(line.step_surplus) !== 0 && t("receipt.surplus", { amount: `${quantity(line.step_surplus)} ${line.unit}` })].filter(Boolean).join(", ");
  const taxRows = taxes.map((tax) => row(`${tax.name} ${quantity(tax.percent)} %`, t("receipt.base", { amount: money(tax.base_minor, currency) }), tax.amount_minor, "tax"));
  const net = taxes.length > 0 && row(t("receipt.net"), "", bill.excl_minor, isNet ? "subtotal" : "tax");
  const total = row(t("receipt.total"), currency, bill.incl_minor, "total");
  return h(
    "table",
    { class: "amounts" },
    h("thead", {}, h("tr", {}, h("th", { scope: "col" }, t("receipt.item")), h("th", { scope: "col" }, t(isNet ? "receipt.net" : "receipt.amount")))),
    h("tbody", {}, lines.map((line) => row(lineName(line), noteOf(line), isNet ? line.excl_minor : line.incl_minor)), isNet ? [net, taxRows, total] : [total, net, taxRows]),
  );
}

function signedValues(bill, signed) {
  const keys = new Map(signed.values.filter((each) => each.public_key).map((each) => [each.public_key, each.key_source]));
  const isBad = signed.verdict === "failed";
  return h(
    "section",
    { class: "signed" },
    h("h2", {}, t("signed.title")),
    h("div", { class: `note ${isBad ? "bad" : signed.verdict === "verified" ? "good" : "plain-note"}` }, icon(signed.verdict === "verified" ? "check" : "warn"), h("p", {}, tOrNull(`signed.${signed.verdict}`) ?? signed.verdict)),
    facts([
      ["signed", Number.isFinite(signed.signed_wh) && [kwh(signed.signed_wh), signed.signed_wh !== Math.abs(bill.energy_wh) && h("span", { class: "error" }, ` ${t("signed.differs")}`)].filter(Boolean)],
      ...[...keys].map(([key, source]) => [source === "station" ? "station_key" : "key", h("span", { class: "mono" }, key)]),
    ]),
    h("p", { class: "screen-only" }, h("a", { class: "button", download: `${bill.id}.xml`, href: apiUrl(`${bill.signed_values}?format=xml`) }, t("signed.download"))),
  );
}
