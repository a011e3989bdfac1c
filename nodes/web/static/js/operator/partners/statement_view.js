// What a partner and one of the operator's nodes owe each other for a month, with the bills and their disputes.

import { h } from "preact";
import { address } from "../../core/address.js";
import { call, query } from "../../core/api.js";
import { joinFacts, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { companyOf } from "../../core/point_store.js";
import { dateTime, energyOf, owedText, useMonth } from "../../core/ui/charge_parts.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { askForFields, confirm } from "../../core/ui/dialog.js";
import { downloadButton } from "../../core/ui/download.js";
import { caption, smallText } from "../../core/ui/elements.js";
import { needed } from "../../core/ui/form.js";
import { useGet, usePages } from "../../core/ui/hooks.js";
import { warningNote } from "../../core/ui/icons.js";
import {
  busyButton,
  figureTile,
  olderButton,
  PageHeader,
  Section,
  statusNote,
  tag,
  tiles,
  twoLines,
} from "../../core/ui/page_parts.js";
import { OWN_ZONE } from "../../core/zones.js";
import { useNodes } from "../parts/nodes.js";
import { notesOf } from "./notes.js";

const SIDES = ["receivable", "payable"];
const BILLS = "/v1/statements/bills";
const REFRESH_MS = 60_000; // each read of a statement makes two nodes compare their totals

/** The statement. The address's query has the own `node`, and may have the `month`. */
export function Statement({ partner, query: asked }) {
  const { node } = asked;
  const { month, monthChoice } = useMonth(asked);
  const reading = useGet("/v1/statements", { node, partner, month }, REFRESH_MS);
  const statement = reading.data;
  const header = h(PageHeader, {
    title: companyOf(partner),
    lead: joinFacts([t("statement.title"), partner, node && t("partners.at", { node })]),
    back: [address("partners"), t("page.partners")],
  });
  const content = () =>
    h(
      "div",
      { class: "charge-results" },
      h(
        "div",
        {},
        notesOf(statement).map(({ text }) => warningNote(h("p", {}, text))),
      ),
      tiles(SIDES.map((side) => sumTile(statement, side))),
      smallText(t("statement.basis")),
      SIDES.map((side) => h(BillsSection, { filters: { node, partner, side, month } })),
    );
  return [header, monthChoice, statusNote(reading), statement && content()];
}

function sumTile(statement, side) {
  const disputed = statement[`disputed_${side}`];
  const note = joinFacts([
    t(statement[`is_${side}_closed`] ? "statement.closed" : "statement.open"),
    disputed.length > 0 && t("statement.in_dispute", { amount: owedText(disputed) }),
  ]);
  return figureTile(t(`statement.${side}`), owedText(statement[side]), note);
}

/** The bills of one direction. */
function BillsSection({ filters }) {
  const { node, partner, side, month } = filters;
  const list = usePages(BILLS, filters, REFRESH_MS);
  const title = t(`statement.${side}`);
  // A partner's receipt comes from the copy of the node that responds.
  const hasReceipts = useNodes().all.some(({ id, self }) => self && id === node) || side === "receivable";
  const billName = (bill) => joinFacts([bill.id, bill.kind === "credit" && t("receipt.credit")]);
  const table = h(DataTable, {
    label: title,
    items: list.items,
    state: list.state,
    columns: [
      tableColumn("charges.bill", (bill) => twoLines(billName(bill), dateTime(bill.issued_ms))),
      tableColumn("charges.driver", (bill) => bill.driver_id),
      tableColumn("charges.point", (bill) => twoLines(bill.place.name, energyOf(bill))),
      tableColumn("charges.amount", (bill) => money(bill.incl_minor, bill.currency), { numeric: true }),
      { label: "", wide: true, cell: (bill) => disputeCell(bill, filters) },
    ],
    keyOf: (bill) => `${bill.id} ${bill.issued_ms}`, // a restored partner uses ids again
    href: (bill) => hasReceipts && `#/receipt/${bill.id}`,
    empty: t("statement.empty"),
  });
  const download = (format, suffix) =>
    downloadButton(format.toUpperCase(), () => ({
      path: BILLS,
      values: { ...filters, format, time_zone: OWN_ZONE },
      name: `${side}_${partner}_${month}.${suffix}`,
    }));
  const actions = [download("csv", "csv"), download("ocpi", "json")];
  return h(Section, { title, actions }, statusNote(list), table, olderButton(list, t("list.more")));
}

function disputeCell(bill, { node, side }) {
  const mayAct = side === "payable" && bill.kind === "bill" && bill.replaced_by === null;
  const isDisputed = bill.dispute !== null;
  const path = ifVersion(
    `/v1/statements/disputes/${bill.id}${query({ node, issued_ms: bill.issued_ms })}`,
    bill.dispute_version,
  );
  const act = () => (isDisputed ? withdraw : dispute)(bill, path);
  return h(
    "div",
    { class: "agreement" },
    isDisputed && [tag(t(bill.is_refused ? "statement.refused" : "statement.disputed"), "bad"), caption(bill.dispute)],
    mayAct && busyButton(t(isDisputed ? "statement.withdraw" : "statement.dispute"), act),
  );
}

function dispute(bill, path) {
  const reason = { id: "dispute-reason", label: t("statement.reason"), check: needed, maxlength: 255 };
  const title = t("statement.dispute_of", { bill: bill.id });
  return askForFields(title, t("statement.dispute_hint"), { reason }, t("statement.dispute"), (body) =>
    call("PUT", path, { body }),
  );
}

async function withdraw(bill, path) {
  const values = { bill: bill.id, amount: money(bill.incl_minor, bill.currency) };
  const question = t(bill.is_refused ? "statement.accept_ask" : "statement.withdraw_ask", values);
  return (await confirm(question, t("statement.withdraw"))) && call("DELETE", path);
}
