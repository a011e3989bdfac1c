// The section "Needs attention": open alerts, each with a link to where it is dealt with.

import { confirm } from "../../core/dialog.js";
import { actionButton, caption, h, keyed, linkButton, setChildren, setProp, setText } from "../../core/dom.js";
import { energy, joinFacts, moment, quantity } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { addStyles } from "../../core/lazy_view.js";
import { address, section, statusNote } from "../../core/page_parts.js";
import { toastError } from "../../core/problems.js";
import { confirmClock, dismissAlert, followAlerts } from "./alerts.js";

await addStyles("alerts.css");

const AT_FIRST = 5;
const URGENCY = [
  "station_offline",
  "station_clock_wrong",
  "station_unprotected",
  "station_locked_out",
  "stop_missing",
  "doubtful_bill",
  "bills_misdated",
  "unbilled_energy",
  "unpriced_energy",
  "billing_failed",
  "card_claimed_twice",
  "month_ahead",
  "totals_differ",
  "bill_disputed",
  "party_failing",
  "fault",
  "driver_displaced",
  "site_problem",
  "power_limit_ignored",
  "clock_jumped",
  "mail_failing",
  "broker_failing",
  "no_standby",
  "archive_unwritable",
  "disk_filling",
  "blocks_missing",
  "database_restored",
  "rival_claim",
  "node_cut_off",
  "clock_in_doubt",
  "task_failing",
  "database_locked",
]; // rising: many stations that are offline hide nothing else

const OF_STATEMENTS = ["bill_disputed", "month_ahead", "totals_differ"];
const DOUBTS = ["doubtful_bill", "stop_missing"];

function hrefOf({ kind, subject, node, details }) {
  if (DOUBTS.includes(kind) && subject !== (details.station_id ?? node)) return address("charges", subject);
  if (OF_STATEMENTS.includes(kind)) return address("partners", subject, { node });
  if (["card_claimed_twice", "party_failing"].includes(kind)) return address("partners");
  if (details.bill_id) return `#/receipt/${details.bill_id}`;
  if (details.station_id) return address("stations", details.station_id, { node });
  return details.point_name && subject !== node ? address("points", subject) : address("servers");
}

function fillRow(row, alert) {
  const { kind, subject, details } = alert;
  const key = `alert.${kind === "station_offline" && details.last_seen_ms === null ? "never_seen" : kind === "disk_filling" && subject !== alert.node ? "archive_filling" : kind}`;
  const values = {
    subject,
    node: alert.node,
    name: details.point_name,
    station: details.station_id ?? details.point_name,
    bill: details.bill_id,
    fault: details.fault?.replace(/^station: /, ""),
    energy: details.energy_wh ? energy(details.energy_wh) : t("alert.a_charge"),
    free: quantity((details.free_bytes ?? 0) / 1e6, 0),
  };
  row.dataset.alert = alert.id;
  row.dataset.node = alert.node;
  const [, dismissButton, clockButton] = row.children;
  dismissButton.hidden = ![...DOUBTS, "bills_misdated", "database_restored"].includes(kind);
  clockButton.hidden = kind !== "clock_in_doubt";
  setProp(row.firstChild, "href", hrefOf(alert));
  setText(row.querySelector("strong"), tOrNull(key, values) ?? alert.text);
  setText(
    row.querySelector("small"),
    joinFacts([
      t("alert.since", { moment: moment(details.last_seen_ms ?? alert.since_ms) }),
      tOrNull(`${key}.advice`, values),
    ]),
  );
}

/** Fill `root` with the section. Returns a function that ends it. */
export function alertList(root) {
  let alerts = [];
  let most = AT_FIRST;
  const note = statusNote();
  const list = h("ul", { class: "card alert-list", hidden: true });
  const calm = h("p", { class: "card alert-none", role: "status" }, t("loading"));
  const all = actionButton([], showAll, { class: "older", hidden: true });
  setChildren(root, section(t("alert.title"), {}, note.element, list, calm, all));

  function newRow() {
    const link = h("a", {}, icon("warn"), h("span", {}, h("strong", {}), caption()), icon("next"));
    const dismiss = async () => {
      if (await confirm(t("alert.dismiss_ask"), t("unassigned.dismiss")))
        dismissAlert(row.dataset.alert).catch(toastError);
    };
    const believe = async () => {
      if (await confirm(t("alert.confirm_clock_ask"), t("alert.confirm_clock")))
        confirmClock(row.dataset.node).catch(toastError);
    };
    const buttons = [linkButton(t("unassigned.dismiss"), dismiss), linkButton(t("alert.confirm_clock"), believe)];
    const row = h("li", {}, link, ...buttons);
    return row;
  }

  function showAll() {
    most = Infinity;
    draw();
    list.children[AT_FIRST]?.firstChild.focus();
  }

  function draw() {
    list.hidden = alerts.length === 0;
    all.hidden = alerts.length <= most;
    setText(all, t("alert.all", { count: quantity(alerts.length) }));
    keyed(list, alerts.slice(0, most), ({ id }) => id, newRow, fillRow);
  }

  function show(items, missing) {
    alerts = [...items].sort((a, b) => URGENCY.indexOf(b.kind) - URGENCY.indexOf(a.kind));
    note.missing(missing);
    calm.hidden = items.length > 0;
    setText(calm, t(missing.length > 0 ? "alert.none_known" : "alert.none"));
    draw();
  }

  return followAlerts(show, (error) => {
    note.failed(error);
    calm.hidden = true;
  });
}
