// One charge, for operators: its facts, its power curve, and its bill with the dialogs that correct it.

import { h } from "preact";
import { address } from "../../core/address.js";
import { get } from "../../core/api.js";
import { power, time, zoneName } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { zoneAt } from "../../core/point_store.js";
import { powers, presentValues } from "../../core/readings.js";
import { refreshResponses } from "../../core/responses.js";
import { billParts } from "../../core/ui/bill_parts.js";
import { costOf, dateTime, energyOf, lasted, pointName, stateTag } from "../../core/ui/charge_parts.js";
import { buttonLink, card, linkTo, softText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { emptyState } from "../../core/ui/icons.js";
import { factList, figureTile, PageHeader, Section, statusNote, tiles } from "../../core/ui/page_parts.js";
import { zoneOf } from "../../core/zones.js";
import { Chart } from "../parts/chart.js";
import { correctionButtons } from "./bill_dialogs.js";
import { StopButton } from "./stop_charge.js";

const REFRESH_MS = 5_000;
const SESSION_ID = /^[a-z0-9-]+\.[a-z0-9-]+\.s\d+-\d+$/;
const BILL_ID = /^[a-z0-9-]+\.b[1-9]\d*$/;

/** The charge of a session's id, or of a bill's if it has no session. */
export function View({ id, listAddress }) {
  const reading = useRead(["charge", id], () => readCharge(id), REFRESH_MS);
  const { charge } = reading.data ?? {};
  const header = h(PageHeader, {
    title: t("charges.one"),
    lead: charge && t("charges.of", { driver: charge.driver_id, point: pointName(charge) }),
    back: [listAddress, t("page.charges")],
    actions: charge?.status === "running" && h(StopButton, { sessionId: id, look: "" }),
  });
  const content = charge ? h(ChargeDetails, { id, ...reading.data }) : emptyState("bolt", t("charges.unknown", { id }));
  return [header, statusNote(reading), reading.data && content];
}

async function findCharge(id) {
  if (SESSION_ID.test(id)) return (await get("/v1/charges", { session_id: id, totals: false })).items[0];
  if (!BILL_ID.test(id)) return undefined;
  let bill = await get(`/v1/bills/${id}`);
  while (bill.replaced_by !== null) bill = await get(`/v1/bills/${bill.replaced_by}`);
  return { ...bill, status: "billed", bill_id: bill.id, point_name: bill.place.name, cost_minor: bill.incl_minor };
}

/** Resolve to a charge with its meter readings and its bill; to an empty object if there is no such charge. */
async function readCharge(id) {
  const charge = await findCharge(id);
  if (charge === undefined) return {};
  const [measured, bill, session] = await Promise.all([
    charge.session_id ? get(`/v1/sessions/${charge.session_id}/readings`) : { readings: [] },
    charge.bill_id && get(`/v1/bills/${charge.bill_id}`),
    charge.status === "waiting" && get(`/v1/sessions/${charge.session_id}`),
  ]);
  return { charge, measured, bill, isPluggedIn: Number.isFinite(session?.idle_fee_from_ms) };
}

function ChargeDetails({ id, charge, measured, bill, isPluggedIn }) {
  const zone = zoneOf(bill) ?? zoneAt(charge.point_id);
  const steps = powers(charge.started_ms, measured.readings);
  const facts = h(Section, { title: t("charges.details") }, card(chargeFacts(id, charge, zone)));
  const whyNoBill = isPluggedIn ? "plugged_in" : charge.status;
  return h(
    "div",
    { class: "charge-results" },
    chargeFigures(charge, measured, steps),
    h(Section, { title: t("charges.curve") }, h(PowerCurve, { steps, zone, isArchived: measured.archived })),
    h("div", { class: "charge-columns" }, facts, h("div", {}, h(BillSection, { bill, whyNoBill }))),
  );
}

function chargeFigures(charge, { readings, archived, is_suspended: isSuspended }, steps) {
  const peakW = steps.reduce((most, [, watts]) => Math.max(most, watts), 0);
  const { powerW, soc } = presentValues(charge.started_ms, charge.status === "running" ? readings : [], isSuspended);
  return tiles(
    figureTile(t("charges.energy"), energyOf(charge)),
    figureTile(t("charges.duration"), lasted(charge)),
    figureTile(t("charges.peak"), steps.length > 1 && !archived ? power(peakW) : "–"),
    figureTile(t("charges.amount"), costOf(charge)),
    powerW !== undefined && figureTile(t("charge.power_now"), power(powerW)),
    soc !== undefined && figureTile(t("charge.soc"), `${soc} %`),
  );
}

function PowerCurve({ steps, zone, isArchived }) {
  const hasCurve = steps.length > 1;
  const chart = h(Chart, {
    label: t("charges.curve"),
    series: [{ label: t("charges.power"), kind: "steps", color: "charging", fill: true }],
    data: [steps.map(([ms]) => ms), steps.map(([, watts]) => watts)],
    isTime: true,
    formatX: (ms) => time(ms, zone),
    formatY: power,
  });
  const remark = isArchived ? t("charges.archived") : !hasCurve && t("charges.no_curve");
  return card(hasCurve && chart, remark && softText(remark));
}

function chargeFacts(id, charge, zone) {
  const link = (text, filter) => linkTo(address("charges", null, filter), text);
  const at = (ms) => `${dateTime(ms, zone)} ${zoneName(ms, zone, "shortOffset")}`;
  const state = stateTag(charge);
  return factList([
    state && [t("charges.state"), state],
    [t("charges.driver"), link(charge.driver_id, { driver: charge.driver_id, match: "whole" })],
    charge.id_tag && [t("charges.card"), link(charge.id_tag, { card: charge.id_tag })],
    [t("charges.point"), link(pointName(charge), { point: charge.point_id })],
    [t("charges.start"), at(charge.started_ms)],
    charge.ended_ms !== null && [t("charges.end"), at(charge.ended_ms)],
    [t("charges.id"), h("span", { class: "mono" }, id)],
  ]);
}

function BillSection({ bill, whyNoBill }) {
  if (!bill) return h(Section, { title: t("charges.bill") }, card(softText(t(`charges.why.${whyNoBill}`))));
  const actions = [correctionButtons(bill, refreshResponses), buttonLink(`#/receipt/${bill.id}`, t("receipt.title"))];
  return h(Section, { title: `${t("charges.bill")} ${bill.id}`, actions }, card(billParts(bill)));
}
