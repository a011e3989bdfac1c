// All charges of the driver, month by month, with each month's totals and statement.

import { h } from "preact";
import { energy, joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { driver } from "../../core/identity.js";
import { companyOf, zoneAt } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import {
  amounts,
  costOf,
  dateTime,
  energyOf,
  monthName,
  monthOf,
  monthSpan,
  owedText,
  pointName,
  stateTag,
  sum,
  useCharges,
  useMonth,
} from "../../core/ui/charge_parts.js";
import { downloadButton, exportButton } from "../../core/ui/download.js";
import { card, smallText, softText } from "../../core/ui/elements.js";
import { useGet } from "../../core/ui/hooks.js";
import { emptyState } from "../../core/ui/icons.js";
import { olderButton, PageHeader, Section, statusNote } from "../../core/ui/page_parts.js";
import { OWN_ZONE } from "../../core/zones.js";
import { pastRow, receiptMark } from "../history.js";

const summary = (totals) =>
  joinFacts([t("charges.n", { n: sum(totals, "charges") }), energy(sum(totals, "energy_wh")), amounts(totals)]);

export function View({ query }) {
  const list = useCharges(driver() && { driver_id: driver() });
  const hasCharges = list.items.length > 0;
  const isWhole = list.state === "whole";
  const monthSection = ([month, charges]) => h(Month, { key: month, month, charges, isListWhole: isWhole });
  const total = hasCharges && t("charges.in_all", { summary: summary(list.totals) });
  return h(
    "div",
    { class: "page" },
    h(PageHeader, { title: t("charges.mine"), back: ["#/mine", t("mine.title")] }),
    softText(driver() === "" ? t("mine.nobody") : total),
    statusNote(list, companyOf),
    hasCharges && h(Statement, { query, isListWhole: isWhole }),
    isWhole && !hasCharges && emptyState("bolt", t("charges.none_yet")),
    h("div", { class: "charge-results" }, byMonth(list.items).map(monthSection)),
    olderButton(list),
    driver() && h("p", {}, exportButton(driver(), t("export.mine"))),
  );
}

/** Return pairs of a month and the charges that have ended in it. */
function byMonth(charges) {
  const months = new Map();
  for (const charge of charges) {
    const month = monthOf(charge.ended_ms ?? now());
    months.set(month, [...(months.get(month) ?? []), charge]);
  }
  return [...months];
}

/**
 * The bills and credits that were issued in a month, at all companies. `/v1/statements` has the same sum, but only for a
 * driver with a token. Like a `Month`, it says what it lacks only if the page's own note doesn't.
 */
function Statement({ query, isListWhole }) {
  const { month, monthChoice } = useMonth(query);
  const filters = { driver_id: driver(), ...monthSpan(month) };
  const bills = useGet("/v1/bills", { ...filters, limit: 1 });
  const save = downloadButton("CSV", () => ({
    path: "/v1/bills",
    values: { ...filters, format: "csv", time_zone: OWN_ZONE },
    name: `${t("charges.file")}_${month}.csv`,
  }));
  const amount = h("strong", { class: "owed", role: "status" }, bills.data ? owedText(bills.data.totals) : "…");
  return h(
    Section,
    { title: t("statement.mine") },
    isListWhole && statusNote(bills, companyOf),
    card(monthChoice, h("div", { class: "split" }, amount, save), smallText(t("statement.mine_basis"))),
  );
}

/** A month's charges. Its totals are asked for, because the list may end within the month. */
function Month({ month, charges, isListWhole }) {
  const whole = useGet("/v1/charges", { driver_id: driver(), ...monthSpan(month), limit: 1 });
  return h(
    "section",
    { class: "charge-month" },
    h("div", { class: "split" }, h("h2", {}, monthName(month)), softText(whole.data && summary(whole.data.totals))),
    isListWhole && statusNote(whole, companyOf),
    h("ul", { class: "points past-list" }, charges.map(chargeRow)),
  );
}

function chargeRow(charge) {
  const { bill_id: billId, point_id: pointId } = charge;
  const unbilledHref = charge.status === "running" ? "#/mine" : null;
  return pastRow({
    key: charge.id,
    href: billId === null ? unbilledHref : `#/receipt/${billId}`,
    name: pointName(charge),
    facts: joinFacts([dateTime(charge.started_ms, zoneAt(pointId)), companyOf(pointId.split(".")[0])]),
    result: [stateTag(charge), costOf(charge)],
    resultLook: "charge-cost",
    note: [energyOf(charge), billId !== null && receiptMark()],
  });
}
