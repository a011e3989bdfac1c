// The section "Needs attention": open alerts, each with a link to where it is dealt with.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { address } from "../../core/address.js";
import { call, query } from "../../core/api.js";
import { energy, joinFacts, moment, quantity } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { addStyles } from "../../core/page.js";
import { toastError } from "../../core/problems.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, caption, linkButton } from "../../core/ui/elements.js";
import { useShowMore } from "../../core/ui/hooks.js";
import { icon } from "../../core/ui/icons.js";
import { Section, statusNote } from "../../core/ui/page_parts.js";
import { useAlerts } from "./alerts.js";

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
const DISMISSIBLE = [...DOUBTS, "bills_misdated", "database_restored"];

function hrefOf({ kind, subject, node, details }) {
  if (DOUBTS.includes(kind) && subject !== (details.station_id ?? node)) return address("charges", subject);
  if (OF_STATEMENTS.includes(kind)) return address("partners", subject, { node });
  if (["card_claimed_twice", "party_failing"].includes(kind)) return address("partners");
  if (details.bill_id) return `#/receipt/${details.bill_id}`;
  if (details.station_id) return address("stations", details.station_id, { node });
  return details.point_name && subject !== node ? address("points", subject) : address("servers");
}

/** Return the key of an alert's text. Two kinds have a second wording. */
function textKey({ kind, subject, node, details }) {
  if (kind === "station_offline" && details.last_seen_ms === null) return "alert.never_seen";
  return kind === "disk_filling" && subject !== node ? "alert.archive_filling" : `alert.${kind}`;
}

const textValues = ({ subject, node, details }) => ({
  subject,
  node,
  name: details.point_name,
  station: details.station_id ?? details.point_name,
  bill: details.bill_id,
  fault: details.fault?.replace(/^station: /, ""),
  energy: details.energy_wh ? energy(details.energy_wh) : t("alert.a_charge"),
  free: quantity((details.free_bytes ?? 0) / 1e6, 0),
});

async function dismiss({ id }) {
  if (await confirm(t("alert.dismiss_ask"), t("unassigned.dismiss")))
    call("DELETE", `/v1/alerts/${encodeURIComponent(id)}`).catch(toastError);
}

/** Tell a server that its clock is right. The server refuses if this device's clock differs. */
async function confirmClock({ node }) {
  if (await confirm(t("alert.confirm_clock_ask"), t("alert.confirm_clock")))
    call("POST", `/v1/clock/confirm${query({ node })}`, { body: { now_ms: Date.now() } }).catch(toastError);
}

function Alert({ alert, linkRef }) {
  const [key, values] = [textKey(alert), textValues(alert)];
  const since = t("alert.since", { moment: moment(alert.details.last_seen_ms ?? alert.since_ms) });
  const title = h("strong", {}, tOrNull(key, values) ?? alert.text);
  const text = h("span", {}, title, caption(joinFacts([since, tOrNull(`${key}.advice`, values)])));
  return h(
    "li",
    {},
    h("a", { ref: linkRef, href: hrefOf(alert) }, icon("warn"), text, icon("next")),
    DISMISSIBLE.includes(alert.kind) && linkButton(t("unassigned.dismiss"), () => dismiss(alert)),
    alert.kind === "clock_in_doubt" && linkButton(t("alert.confirm_clock"), () => confirmClock(alert)),
  );
}

/** The section. */
export function AlertList() {
  const reading = useAlerts();
  const { count, showMore, refAt } = useShowMore(AT_FIRST);
  useLayoutEffect(() => void reading.refresh(), []); // the navigation may have read the alerts a while ago
  const alerts = (reading.data?.items ?? []).toSorted((a, b) => URGENCY.indexOf(b.kind) - URGENCY.indexOf(a.kind));
  const rows = alerts.slice(0, count).map((alert, at) => h(Alert, { key: alert.id, alert, linkRef: refAt(at) }));
  const calm = { loading: t("loading"), whole: t("alert.none"), partial: t("alert.none_known") }[reading.state];
  return h(
    Section,
    { title: t("alert.title") },
    statusNote(reading),
    alerts.length > 0 && h("ul", { class: "card alert-list" }, rows),
    h("p", { class: "card alert-none", role: "status", hidden: alerts.length > 0 || !calm }, calm),
    alerts.length > count &&
      actionButton(t("alert.all", { count: quantity(alerts.length) }), showMore, { class: "older" }),
  );
}
