// Dialogs in which an operator corrects or refunds a bill, or bills energy that fitted no charge. Each ends at the new receipt,
// unless it is given `onIssued`.

import { h } from "preact";
import { readEnergy, readPrice, writeEnergy, writePrice } from "../../core/amounts.js";
import { call, get } from "../../core/api.js";
import { energy, joinFacts, moment, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOperator, mayManage } from "../../core/identity.js";
import { points } from "../../core/point_store.js";
import { askForFields, confirm } from "../../core/ui/dialog.js";
import { actionButton } from "../../core/ui/elements.js";
import { needed, optional } from "../../core/ui/form.js";
import { zoneOf } from "../../core/zones.js";
import { settledName } from "../drivers/driver_name.js";
import { stationPath } from "../stations/stations.js";

const CHARGES_OFFERED = 20;

const field = (name, props) => ({ id: `bill-${name}`, label: t(`bill.${name}`), ...props });
const energyField = (wh) =>
  field("energy", { check: readEnergy, inputmode: "decimal", value: wh === null ? "" : writeEnergy(wh) });
const showReceipt = (bill) => location.assign(`#/receipt/${bill.id}`);

/** Ask for the fields and a reason, show the amount, and send them. `bodyOf(values)` returns the request's body, or an error text. */
async function issue({ title, hint, path, fields, bodyOf, onIssued = showReceipt }) {
  const all = { ...fields, reason: field("reason", { check: needed, maxlength: 255 }) };
  async function send(values, form) {
    const body = bodyOf(values);
    if (typeof body === "string") return form.fail(body);
    if (body.driver_id) {
      body.driver_id = await settledName(body.driver_id, { asksIfNew: true });
      if (body.driver_id === null) return null;
    }
    const { data: draft } = await call("POST", path, { body: { ...body, preview: true } });
    if (!(await confirmBill(draft))) return null;
    return (await call("POST", path, { body })).data; // nodes answer a repeated request with the same bill
  }
  const issued = await askForFields(title, hint, all, t("bill.check"), send);
  if (issued !== null) onIssued(issued.bill);
}

function confirmBill({ driver_id: name, incl_minor: minor, currency, energy_wh: energyWh, most_wh: mostWh }) {
  const question = t("bill.ask", { name, amount: money(minor, currency), energy: energy(energyWh) });
  const doubt = mostWh !== null && h("p", { class: "note bad" }, t("bill.too_much", { most: energy(mostWh) }));
  return confirm(question, t("bill.issue"), t("cancel"), doubt);
}

/** Change a bill's energy or driver, or take back its refunds. */
function correct(bill, onIssued) {
  const revoke = field("revoke", { type: "checkbox", check: (isTicked) => (isTicked ? { value: true } : {}) });
  const fields = {
    energy_wh: energyField(bill.energy_wh),
    driver_id: field("driver", { check: needed, maxlength: 100, value: bill.driver_id }),
    ...(bill.lines.some((line) => line.kind === "refund") && { revokes_refunds: revoke }),
  };
  function bodyOf({ reason, ...values }) {
    const changes = Object.entries(values).filter(([name, value]) => value !== bill[name]);
    return changes.length === 0 ? t("bill.unchanged") : { reason, ...Object.fromEntries(changes) };
  }
  return issue({
    title: t("bill.correct", { id: bill.id }),
    hint: t("bill.final"),
    path: `/v1/bills/${bill.id}/corrections`,
    fields,
    bodyOf,
    onIssued,
  });
}

/** Take an amount off a bill, at first all of it. */
function refund(bill, onIssued) {
  const { currency, incl_minor: totalMinor } = bill;
  function check(text) {
    const result = readPrice(text, currency);
    const range = { typed: text, least: writePrice(1, currency), most: writePrice(totalMinor, currency) };
    return result.value === 0 || result.value > totalMinor ? { flaw: t("amount.range", range) } : result;
  }
  const fields = {
    refund_minor: field("amount", {
      label: t("bill.amount", { currency }),
      check,
      inputmode: "decimal",
      value: writePrice(totalMinor, currency),
    }),
  };
  const bodyOf = (values) =>
    values.refund_minor === totalMinor ? { reason: values.reason, refund_all: true } : values;
  return issue({
    title: t("bill.refund", { id: bill.id }),
    hint: `${t("bill.final")} ${t("bill.no_payment")}`,
    path: `/v1/bills/${bill.id}/corrections`,
    fields,
    bodyOf,
    onIssued,
  });
}

/** Resolve to the options of the latest charges that were billed at a point, until a day after a report. */
async function chargeOptions(pointId, report) {
  const filters = { point_id: pointId, current: true, time: "ended", until_ms: report.last_ms + 86_400_000 };
  const { items } = await get("/v1/bills", { ...filters, limit: CHARGES_OFFERED, totals: false });
  const describe = (bill) =>
    joinFacts([
      moment(bill.started_ms, zoneOf(bill)),
      bill.driver_id,
      energy(bill.energy_wh),
      money(bill.incl_minor, bill.currency),
    ]);
  return items.filter((bill) => bill.session_id !== null).map((bill) => [bill.session_id, describe(bill)]);
}

/** Bill a station's report: to a driver, or with a charge that was billed at its point. */
export async function assign(station, report, cards) {
  const pointId = station.connectors[report.connector]?.point_id ?? null;
  const charges = pointId === null ? [] : await chargeOptions(pointId, report);
  const ofNode = points
    .all()
    .filter(({ node }) => node === station.node)
    .map(({ id, name }) => [id, name]);
  const fields = {
    session_id: field("charge", {
      options: [["", t("bill.own")], ...charges],
      check: optional(needed),
      isShown: () => charges.length > 0,
    }),
    driver_id: field("driver", {
      check: needed,
      maxlength: 100,
      value: cards.find((card) => card.id_tag === report.id_tag)?.driver_id,
      isShown: (inputs) => !inputs.session_id,
    }),
    ...(pointId === null && { point_id: field("point", { options: [["", ""], ...ofNode], check: needed }) }),
    energy_wh: energyField(report.energy_wh),
  };
  const path = stationPath(station, `/unassigned/${report.number}/assign`);
  return issue({
    title: t("bill.assign", { id: station.id }),
    hint: t("bill.assign_hint"),
    path,
    fields,
    bodyOf: (values) => values,
  });
}

/** Return the buttons that correct and refund a bill, if the user may. `onIssued` replaces the way to the new receipt. */
export function correctionButtons(bill, onIssued = undefined) {
  if (!isOperator() || !mayManage(bill.id.split(".")[0]) || bill.kind !== "bill" || bill.replaced_by !== null)
    return [];
  return [
    actionButton(t("receipt.correct"), () => correct(bill, onIssued)),
    bill.incl_minor > 0 && actionButton(t("receipt.refund"), () => refund(bill, onIssued)),
  ];
}
