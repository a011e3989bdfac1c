// Dialogs in which an operator corrects or refunds a bill, or bills energy that fitted no charge. Each ends at the new receipt,
// unless it is given `onIssued`.

import { readEnergy, readPrice, writeEnergy, writePrice } from "../../core/amounts.js";
import { call, get } from "../../core/api.js";
import { askForFields, confirm } from "../../core/dialog.js";
import { actionButton, h, setText } from "../../core/dom.js";
import { formField, needed, optional } from "../../core/form_field.js";
import { energy, moment, money } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isOperator, mayManage } from "../../core/identity.js";
import { points } from "../../core/point_store.js";
import { zoneOf } from "../../core/zones.js";
import { settledName } from "../drivers/driver_name.js";
import { stationPath } from "../stations/stations.js";

const CHARGES_OFFERED = 20;

const field = (name, props) => formField({ id: `bill-${name}`, label: t(`bill.${name}`), ...props });
const energyField = (wh, check = readEnergy) =>
  field("energy", { check, inputmode: "decimal", value: wh === null ? "" : writeEnergy(wh) });

/** Ask for the fields and a reason, show the amount, and send them. `bodyOf(values)` returns the request's body, or an error text. */
async function issue({
  title,
  hint,
  path,
  fields,
  bodyOf,
  onIssued = (bill) => (location.hash = `#/receipt/${bill.id}`),
}) {
  const all = { ...fields, reason: field("reason", { check: needed, maxlength: 255 }) };
  async function send(values, error) {
    const body = bodyOf(values);
    setText(error, typeof body === "string" ? body : "");
    if (typeof body === "string") return null;
    if (body.driver_id) {
      body.driver_id = await settledName(body.driver_id);
      if (body.driver_id === null) return null;
    }
    const { data: draft } = await call("POST", path, { body: { ...body, preview: true } });
    const question = t("bill.ask", {
      name: draft.driver_id,
      amount: money(draft.incl_minor, draft.currency),
      energy: energy(draft.energy_wh),
    });
    const doubt =
      draft.most_wh === null
        ? null
        : h("p", { class: "note bad" }, t("bill.too_much", { most: energy(draft.most_wh) }));
    if (!(await confirm(question, t("bill.issue"), t("cancel"), doubt))) return null;
    return (await call("POST", path, { body })).data; // nodes answer a repeated request with the same bill
  }
  const issued = await askForFields(title, hint, all, t("bill.check"), send);
  if (issued !== null) onIssued(issued.bill);
}

/** Change a bill's energy or driver, or take back its refunds. */
function correct(bill, onIssued) {
  const revoke = field("revoke", { type: "checkbox", check: () => (revoke.input.checked ? { value: true } : {}) });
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
    return result.value === 0 || result.value > totalMinor
      ? {
          flaw: t("amount.range", {
            typed: text,
            least: writePrice(1, currency),
            most: writePrice(totalMinor, currency),
          }),
        }
      : result;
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

/** Bill a station's report: to a driver, or with a charge that was billed at its point. */
export async function assign(station, report, cards) {
  const pointId = station.connectors[report.connector]?.point_id ?? null;
  const { items } =
    pointId === null
      ? { items: [] }
      : await get("/v1/bills", {
          point_id: pointId,
          current: true,
          time: "ended",
          until_ms: report.last_ms + 86_400_000,
          limit: CHARGES_OFFERED,
          totals: false,
        });
  const charges = items
    .filter((bill) => bill.session_id !== null)
    .map((bill) => [
      bill.session_id,
      [
        moment(bill.started_ms, zoneOf(bill)),
        bill.driver_id,
        energy(bill.energy_wh),
        money(bill.incl_minor, bill.currency),
      ].join(" · "),
    ]);
  const isOwnBill = () => fields.session_id.input.value === "";
  const ofNode = points
    .all()
    .filter(({ node }) => node === station.node)
    .map(({ id, name }) => [id, name]);
  const fields = {
    session_id: field("charge", {
      options: [["", t("bill.own")], ...charges],
      check: optional(needed),
      onchange: () => (fields.driver_id.element.hidden = !isOwnBill()),
    }),
    driver_id: field("driver", {
      check: (text) => (isOwnBill() ? needed(text) : {}),
      maxlength: 100,
      value: cards.find((card) => card.id_tag === report.id_tag)?.driver_id ?? "",
    }),
    ...(pointId === null && { point_id: field("point", { options: [["", ""], ...ofNode], check: needed }) }),
    energy_wh: energyField(report.energy_wh),
  };
  fields.session_id.element.hidden = charges.length === 0;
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
    actionButton(t("receipt.refund"), () => refund(bill, onIssued)),
  ];
}
