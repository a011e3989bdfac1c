// One charge, for operators: its facts, its power curve, and its bill with the dialogs that correct it.

import { get } from "../../core/api.js";
import { billParts } from "../../core/bill_parts.js";
import { costOf, dateTime, energyOf, lasted, pointName, stateTag } from "../../core/charge_parts.js";
import { actionButton, cardBody, h, linkTo, needsRedraw, setChildren, setText, softText } from "../../core/dom.js";
import { power, time, zoneName } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState } from "../../core/icons.js";
import { address, factList, figureTile, pageHeader, poll, section, statusNote, tiles } from "../../core/page_parts.js";
import { zoneAt } from "../../core/point_store.js";
import { powers, presentValues } from "../../core/readings.js";
import { zoneOf } from "../../core/zones.js";
import { chart } from "../chart.js";
import { correctionButtons } from "./bill_dialogs.js";
import { stopCharge } from "./stop_charge.js";

const REFRESH_MS = 5_000;
const SESSION_ID = /^[a-z0-9-]+\.[a-z0-9-]+\.s\d+-\d+$/;
const BILL_ID = /^[a-z0-9-]+\.b[1-9]\d*$/;

/** Show the charge of a session's id, or of a bill's if it has no session. Returns a function that ends the view. */
export function view(root, id, listAddress) {
  let zone;
  let isFinal = false;
  const status = statusNote();
  const figures = ["energy", "duration", "peak", "amount"].map((name) => figureTile(t(`charges.${name}`)));
  const [powerNow, battery] = ["power_now", "soc"].map((name) => figureTile(t(`charge.${name}`)));
  const curve = chart({
    label: t("charges.curve"),
    series: [{ label: t("charges.power"), kind: "steps", color: "charging", fill: true }],
    isTime: true,
    formatX: (ms) => time(ms, zone),
    formatY: power,
  });
  const noCurve = softText();
  const card = (...children) => h("div", { class: "card" }, cardBody(children));
  const [facts, bill] = [h("div", {}), h("div", {})];
  const content = h(
    "div",
    { class: "charge-results", hidden: true },
    tiles([...figures, powerNow, battery]),
    section(t("charges.curve"), {}, card(curve.element, noCurve)),
    h("div", { class: "charge-columns" }, section(t("charges.details"), {}, card(facts)), bill),
  );
  const missing = h("div", { hidden: true }, emptyState("bolt", t("charges.unknown", { id })));
  const lead = h("span", {});
  const stop = actionButton(t("stop.button"), async () => (await stopCharge(id)) && read(), { hidden: true });
  setChildren(
    root,
    pageHeader({ title: t("charges.one"), lead, back: [listAddress, t("page.charges")], actions: [stop] }),
    status.element,
    missing,
    content,
  );

  async function find() {
    if (SESSION_ID.test(id)) return (await get("/v1/charges", { session_id: id, totals: false })).items[0];
    if (!BILL_ID.test(id)) return undefined;
    let found = await get(`/v1/bills/${id}`);
    while (found.replaced_by !== null) found = await get(`/v1/bills/${found.replaced_by}`);
    return {
      ...found,
      status: "billed",
      bill_id: found.id,
      point_name: found.place.name,
      cost_minor: found.incl_minor,
    };
  }

  async function read() {
    try {
      const charge = await find();
      missing.hidden = charge !== undefined;
      if (charge === undefined) return;
      const [measured, receipt, session] = await Promise.all([
        charge.session_id && get(`/v1/sessions/${charge.session_id}/readings`),
        charge.bill_id && get(`/v1/bills/${charge.bill_id}`),
        charge.status === "waiting" && get(`/v1/sessions/${charge.session_id}`),
      ]);
      charge.isPluggedIn = Number.isFinite(session?.idle_fee_from_ms);
      status.clear();
      const readings = measured?.readings ?? [];
      draw(charge, powers(charge.started_ms, readings), receipt, measured?.archived);
      const present = charge.status === "running" ? readings : [];
      const { powerW, soc } = presentValues(charge.started_ms, present, measured?.is_suspended);
      powerNow.element.hidden = powerW === undefined;
      powerNow.show(power(powerW));
      battery.element.hidden = soc === undefined;
      battery.show(`${soc} %`);
    } catch (error) {
      status.failed(error);
    }
  }

  function draw(charge, steps, receipt, archived) {
    isFinal = !["running", "waiting"].includes(charge.status);
    zone = zoneOf(receipt) ?? zoneAt(charge.point_id);
    content.hidden = false;
    stop.hidden = charge.status !== "running";
    setText(lead, t("charges.of", { driver: charge.driver_id, point: pointName(charge) }));
    const hasCurve = steps.length > 1;
    const peakW = steps.reduce((most, [, watts]) => Math.max(most, watts), 0);
    const values = [energyOf(charge), lasted(charge), hasCurve && !archived ? power(peakW) : "–", costOf(charge)];
    for (const [at, value] of values.entries()) figures[at].show(value);
    curve.element.hidden = !hasCurve;
    noCurve.hidden = hasCurve && !archived;
    setText(noCurve, t(archived ? "charges.archived" : "charges.no_curve"));
    if (hasCurve)
      curve.show(
        steps.map(([ms]) => ms),
        steps.map(([, watts]) => watts),
      );
    if (!needsRedraw(facts, `${charge.status} ${charge.bill_id} ${charge.isPluggedIn}`)) return;
    const link = (text, filter) => linkTo(address("charges", null, filter), text);
    const at = (ms) => `${dateTime(ms, zone)} ${zoneName(ms, zone, "shortOffset")}`;
    const state = stateTag(charge);
    setChildren(
      facts,
      factList([
        state && [t("charges.state"), state],
        [t("charges.driver"), link(charge.driver_id, { driver: charge.driver_id, match: "whole" })],
        charge.id_tag && [t("charges.card"), link(charge.id_tag, { card: charge.id_tag })],
        [t("charges.point"), link(pointName(charge), { point: charge.point_id })],
        [t("charges.start"), at(charge.started_ms)],
        charge.ended_ms !== null && [t("charges.end"), at(charge.ended_ms)],
        [t("charges.id"), h("span", { class: "mono" }, id)],
      ]),
    );
    if (!receipt) {
      const why = t(`charges.why.${charge.isPluggedIn ? "plugged_in" : charge.status}`);
      setChildren(bill, section(t("charges.bill"), {}, card(softText(why))));
      return;
    }
    const actions = [
      ...correctionButtons(receipt, read),
      h("a", { class: "button", href: `#/receipt/${receipt.id}` }, t("receipt.title")),
    ];
    setChildren(bill, section(`${t("charges.bill")} ${receipt.id}`, { actions }, card(billParts(receipt))));
  }

  const endPolling = poll(() => isFinal || read(), REFRESH_MS);
  return () => {
    endPolling();
    curve.end();
  };
}
