// A bill or a credit as a page to read and to print.

import { apiUrl, get } from "../../core/api.js";
import { billAmounts, billFacts, billRelations, billTariff } from "../../core/bill_parts.js";
import { buttonRow, errorText, h, primaryButton, setChildren, stack } from "../../core/dom.js";
import { joinFacts, quantity, zoneName } from "../../core/format.js";
import { language, t, tOrNull } from "../../core/i18n.js";
import { backLink, icon } from "../../core/icons.js";
import { isOperator } from "../../core/identity.js";
import { companyOf } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { zoneOf } from "../../core/zones.js";

const BILL_ID = /^[a-z0-9-]+\.b\d+$/;
const APP_TAG = /^APP[A-Z2-7]{13}$/; // a node makes such an identifier up to start a station for a driver without a card

const kwh = (wh) => `${quantity(wh / 1000)} kWh`;

/** Show the bill with this id, or the present one of the session with this id. Returns a function that ends the view. */
export function view(place, id) {
  let isOver = false;
  const title = h("h1", { tabindex: -1 }, t("receipt.title"));
  const content = stack(h("p", { class: "skeleton" }));
  const actions = buttonRow();
  const back = backLink("#/mine", t("mine.title"));
  setChildren(
    place,
    h(
      "div",
      { class: "page receipt-page" },
      h("div", { class: "split screen-only" }, back, actions),
      h("article", { class: "card receipt" }, title, content),
    ),
  );

  async function read() {
    const billId = BILL_ID.test(id)
      ? id
      : (await get("/v1/bills", { session_id: id, current: true, limit: 1, totals: false })).items[0]?.id;
    if (billId === undefined) return setChildren(content, h("p", {}, t("receipt.none")));
    const bill = await get(`/v1/bills/${billId}`);
    const signed =
      bill.signed_values === null ? null : await get(bill.signed_values).catch(() => ({ verdict: "away", values: [] }));
    const dialogs = isOperator() ? await import("../../operator/billing/bill_dialogs.js").catch(() => null) : null;
    if (isOver) return undefined;
    history.replaceState(history.state, "", `#/receipt/${bill.id}`);
    setChildren(
      title,
      t(bill.kind === "credit" ? "receipt.credit" : "receipt.title"),
      " ",
      h("span", { class: "soft" }, bill.id),
    );
    document.title = `${title.textContent} · Recarga`;
    setChildren(
      actions,
      dialogs?.correctionButtons(bill),
      primaryButton(t("receipt.print"), () => print()),
    );
    return setChildren(
      content,
      billRelations(bill),
      details(bill),
      billAmounts(bill),
      billTariff(bill),
      signed?.verdict && signedValues(bill, signed),
    );
  }

  read().catch((error) => setChildren(content, errorText(explain(error))));
  return () => (isOver = true);
}

function details(bill) {
  const timeZone = zoneOf(bill);
  const format = new Intl.DateTimeFormat(language(), {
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

const SIGNED_TOLERANCE_WH = 10; // many meters sign hundredths of a kWh

function signedValues(bill, signed) {
  const keys = new Map(
    signed.values.filter((each) => each.public_key).map((each) => [each.public_key, each.key_source]),
  );
  const billedWh = Math.abs(bill.energy_wh);
  const differs = Number.isFinite(signed.signed_wh) && Math.abs(signed.signed_wh - billedWh) > SIGNED_TOLERANCE_WH;
  const verdict =
    signed.verdict !== "verified"
      ? signed.verdict
      : differs
        ? "other_energy"
        : signed.signed_wh === null
          ? "partial"
          : "verified";
  const isBad = verdict === "failed" || differs;
  return h(
    "section",
    { class: "signed" },
    h("h2", {}, t("signed.title")),
    h(
      "div",
      { class: `note ${isBad ? "bad" : verdict === "verified" ? "good" : "plain-note"}` },
      icon(verdict === "verified" ? "check" : "warn"),
      h(
        "p",
        {},
        tOrNull(`signed.${verdict}`, { signed: kwh(signed.signed_wh ?? 0), billed: kwh(billedWh) }) ?? verdict,
      ),
    ),
    billFacts([
      ["signed", Number.isFinite(signed.signed_wh) && kwh(signed.signed_wh)],
      ...[...keys].map(([key, source]) => [
        source === "station" ? "station_key" : "key",
        h("span", { class: "mono" }, key),
      ]),
    ]),
    h(
      "p",
      { class: "screen-only" },
      h(
        "a",
        { class: "button", download: `${bill.id}.xml`, href: apiUrl(`${bill.signed_values}?format=xml`) },
        t("signed.download"),
      ),
    ),
  );
}
