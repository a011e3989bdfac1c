// A bill or a credit as a page to read and to print.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { apiUrl, get } from "../../core/api.js";
import { formatter, joinFacts, quantity, zoneName } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { isOperator } from "../../core/identity.js";
import { companyOf } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { billAmounts, billFacts, billRelations, billTariff } from "../../core/ui/bill_parts.js";
import { buttonRow, errorText, primaryButton, stack } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { backLink, icon } from "../../core/ui/icons.js";
import { useModule } from "../../core/ui/lazy_view.js";
import { zoneOf } from "../../core/zones.js";

const SIGNED_TOLERANCE_WH = 10; // many meters sign hundredths of a kWh
const BILL_ID = /^[a-z0-9-]+\.b\d+$/;
const APP_TAG = /^APP[A-Z2-7]{13}$/; // a node makes such an identifier up to start a station for a driver without a card

const kwh = (wh) => `${quantity(wh / 1000)} kWh`;

/** The bill with this id, or the present bill of the session with this id. */
export function View({ id }) {
  const { data, error } = useRead(["receipt", id], () => readReceipt(id));
  const dialogs = useModule(isOperator(), () => import("../../operator/billing/bill_dialogs.js"));
  const { bill, signed } = data ?? {};
  const kind = t(bill?.kind === "credit" ? "receipt.credit" : "receipt.title");
  useLayoutEffect(() => {
    if (bill === undefined) return;
    history.replaceState(history.state, "", `#/receipt/${bill.id}`);
    document.title = `${kind} ${bill.id} · Recarga`;
  }, [bill?.id]);

  function content() {
    if (data === null) return error ? errorText(explain(error)) : h("p", { class: "skeleton" });
    if (bill === undefined) return h("p", {}, t("receipt.none"));
    const signature = signed?.verdict && h(SignedValues, { bill, signed });
    return [billRelations(bill), details(bill), billAmounts(bill), billTariff(bill), signature];
  }

  const actions = bill && [dialogs?.correctionButtons(bill), primaryButton(t("receipt.print"), () => print())];
  const title = h("h1", { tabindex: -1 }, kind, bill && [" ", h("span", { class: "soft" }, bill.id)]);
  return h(
    "div",
    { class: "page receipt-page" },
    h("div", { class: "split screen-only" }, backLink("#/mine", t("mine.title")), buttonRow(actions)),
    h("article", { class: "card receipt" }, title, stack(content())),
  );
}

/** Resolve to a bill with its signed meter values; to an empty object if a session has no bill. */
async function readReceipt(id) {
  const ofSession = { session_id: id, current: true, limit: 1, totals: false };
  const billId = BILL_ID.test(id) ? id : (await get("/v1/bills", ofSession)).items[0]?.id;
  if (billId === undefined) return {};
  const bill = await get(`/v1/bills/${billId}`);
  const signed = bill.signed_values && (await get(bill.signed_values).catch(() => ({ verdict: "away", values: [] })));
  return { bill, signed };
}

function details(bill) {
  const timeZone = zoneOf(bill);
  const format = formatter(Intl.DateTimeFormat, {
    dateStyle: "medium",
    timeStyle: "medium",
    hourCycle: "h23",
    timeZone,
  });
  const at = (ms) => [
    format.format(ms),
    " ",
    h("small", { class: "soft offset" }, zoneName(ms, timeZone, "shortOffset")),
  ];
  const isByCard = Boolean(bill.id_tag) && !APP_TAG.test(bill.id_tag);
  return billFacts([
    ["company", joinFacts([bill.place.company ?? companyOf(bill.id.split(".")[0]), bill.company_address])],
    ["tax_number", bill.tax_number],
    ["issued", at(bill.issued_ms)],
    ["point", joinFacts([bill.place.name, bill.place.address, bill.point_id])],
    ["driver", joinFacts([bill.driver_id, isByCard && t("unassigned.card", { tag: bill.id_tag })])],
    ["start", at(bill.started_ms)],
    ["end", at(bill.ended_ms)],
    ["energy", kwh(bill.energy_wh)],
  ]);
}

function SignedValues({ bill, signed }) {
  const withKey = signed.values.filter((value) => value.public_key);
  const keySources = new Map(withKey.map((value) => [value.public_key, value.key_source]));
  const keyFact = ([key, source]) => [source === "station" ? "station_key" : "key", h("span", { class: "mono" }, key)];
  const energyFact = ["signed", Number.isFinite(signed.signed_wh) && kwh(signed.signed_wh)];
  const file = { download: `${bill.id}.xml`, href: apiUrl(`${bill.signed_values}?format=xml`).href };
  return h(
    "section",
    { class: "signed" },
    h("h2", {}, t("signed.title")),
    verdictNote(signed, Math.abs(bill.energy_wh)),
    billFacts([energyFact, ...[...keySources].map(keyFact)]),
    h("p", { class: "screen-only" }, h("a", { class: "button", ...file }, t("signed.download"))),
  );
}

/** Return the note that says whether the signatures are valid, and cover the billed energy. */
function verdictNote({ verdict, signed_wh: signedWh }, billedWh) {
  const differs = Number.isFinite(signedWh) && Math.abs(signedWh - billedWh) > SIGNED_TOLERANCE_WH;
  function note(name, look) {
    const text = tOrNull(`signed.${name}`, { signed: kwh(signedWh ?? 0), billed: kwh(billedWh) }) ?? name;
    return h("div", { class: `note ${look}` }, icon(look === "good" ? "check" : "warn"), h("p", {}, text));
  }
  if (verdict !== "verified") return note(verdict, verdict === "failed" || differs ? "bad" : "plain-note");
  if (differs) return note("other_energy", "bad");
  return signedWh === null ? note("partial", "plain-note") : note("verified", "good");
}
