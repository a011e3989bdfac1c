// One station's state, connectors and unbilled reports, and what can be done with it.

import { h } from "preact";
import { useState } from "preact/hooks";
import { ago, energy, joinFacts, joinWords, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { toastError } from "../../core/problems.js";
import { refreshResponses } from "../../core/responses.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, buttonRow, caption, cardBody, linkButton, smallText } from "../../core/ui/elements.js";
import { iconButton } from "../../core/ui/icons.js";
import { tag } from "../../core/ui/page_parts.js";
import { assign } from "../billing/bill_dialogs.js";
import { StationFindings } from "../sites/site_check.js";
import { acceptStation, askForCard, askForPoints } from "./station_dialogs.js";
import { changeStation, deleteStation, dismissUnassigned, readCards, restart, start, unlock } from "./stations.js";

const IDLE = ["Available", "Preparing", "Occupied", "Reserved", null];

/** Return a station's state as a label. */
export function stateTag({ registration, connected, last_seen_ms: seenMs }) {
  if (registration !== "ACCEPTED")
    return tag(tOrNull(`station.${registration}`) ?? registration, registration === "PENDING" ? "warn" : "");
  if (connected) return tag(t("station.online"), "good");
  return seenMs === null ? tag(t("stations.never"), "warn") : tag(t("station.offline"), "bad");
}

/** Return when a station that isn't connected was last seen; false if it is connected, or never was. */
export const lastSeen = ({ connected, last_seen_ms: seenMs }) =>
  !connected && seenMs !== null && t("station.seen", { ago: ago(now() - seenMs) });

export const modelOf = ({ vendor, model }) => joinWords([vendor, model]);

const isCharging = (connector) => points.get(connector.point_id)?.status === "CHARGING";

/** Return the name of a connector's point. */
export const connectorPoint = ({ point_id: id }) => (id === null ? t("station.no_point") : nameOfPoint(id));

/** Return the state of a connector in words. OCPP 2.0.1 only says that it is occupied while it charges. */
export function connectorState(connector) {
  const status = isCharging(connector) ? "Charging" : connector.status;
  return tOrNull(`connector_status.${status}`) ?? status;
}

const cardsAt = (station) => readCards([station.node]).catch(() => []);

/**
 * Return `{disabled, run, askAndRun}`. `run(act, doneKey)` disables the station's buttons while it awaits `act()`, which
 * resolves to null, to why the station has refused, or to undefined if the user has cancelled.
 */
function useCommands({ id }) {
  const [disabled, setDisabled] = useState(false);
  async function run(act, doneKey) {
    setDisabled(true);
    const refusal = await act().catch(toastError);
    if (refusal === null) toast(t(doneKey, { id }));
    else if (refusal === "") toast(t("station.silent", { id }), "bad");
    else if (refusal !== undefined) toast(t("station.refused", { id, answer: refusal }), "bad");
    await refreshResponses();
    setDisabled(false);
  }
  async function askAndRun(name, act, doneKey, values = {}) {
    if (await confirm(t(`station.${name}_ask`, { id, ...values }), t(`station.${name}`))) run(act, doneKey);
  }
  return { disabled, run, askAndRun };
}

/** The card. */
export function StationCard({ station }) {
  const commands = useCommands(station);
  const shared = { station, commands };
  const warning =
    station.warning && t("station.warning", { ago: ago(now() - station.warning_ms), text: station.warning });
  const reports = station.unassigned?.map((report) => h(UnbilledReport, { key: report.number, report, ...shared }));
  const connectors = Object.entries(station.connectors).map(([number, connector]) =>
    h(Connector, { key: number, number: Number(number), connector, ...shared }),
  );
  const siteIds = [...new Set(Object.values(station.connectors).flatMap((each) => each.site_id ?? []))];
  const body = cardBody(
    h("p", { class: "line" }, stateTag(station), h("span", { class: "soft small" }, lastSeen(station))),
    h(
      "div",
      {},
      smallText(factsOf(station)),
      h("p", { class: "error" }, warning),
      h("ul", { class: "unassigned" }, reports),
    ),
    h("ul", { class: "connectors" }, connectors),
    siteIds.length > 0 && h(StationFindings, { stationId: station.id, siteIds }),
    h(StationButtons, shared),
  );
  return h("div", { class: "card station-card" }, body);
}

const factsOf = (station) =>
  joinFacts([
    modelOf(station),
    station.serial,
    station.firmware && t("stations.firmware", { version: station.firmware }),
    station.protocol?.replace("ocpp", "OCPP "),
    station.certificate_name && t("station.certificate", { name: station.certificate_name }),
    station.node,
  ]);

function StationButtons({ station, commands: { disabled, run, askAndRun } }) {
  const isAccepted = station.registration === "ACCEPTED";
  async function choosePoints() {
    const wanted = await askForPoints(station);
    if (wanted !== null) run(() => acceptStation(station, wanted), "station.accepted");
  }
  const askToRestart = () => askAndRun("restart", () => restart(station), "station.restarting");
  const askToReject = () =>
    askAndRun("reject", () => changeStation(station, { registration: "REJECTED" }), "station.rejected");
  const askToDelete = () => askAndRun("delete", () => remove(station), "station.deleted");
  const button = (name, act, look = "") => actionButton(t(`station.${name}`), act, { class: look, disabled });
  return buttonRow(
    isAccepted ? button("points", choosePoints) : button("accept", choosePoints, "primary"),
    isAccepted && station.connected && button("restart", askToRestart),
    station.registration !== "REJECTED" && button("reject", askToReject),
    iconButton("trash", t("station.delete"), askToDelete, { disabled }),
  );
}

/** Delete a station; if it may have energy to report, only after a second question. */
async function remove(station) {
  try {
    return await deleteStation(station, false);
  } catch (error) {
    if (error.kind !== "reports-outstanding") throw error;
  }
  const isForced = await confirm(t("station.force_ask", { id: station.id }), t("station.force"));
  return isForced ? deleteStation(station, true) : undefined;
}

/** A report of energy that fits no charge. */
function UnbilledReport({ station, report, commands: { run } }) {
  const { energy_wh: energyWh, last_wh: lastWh } = report;
  async function dismiss() {
    if (await confirm(t("unassigned.dismiss_ask"), t("unassigned.dismiss")))
      run(() => dismissUnassigned(station, report.number), "unassigned.dismissed");
  }
  const bill = () => run(async () => assign(station, report, await cardsAt(station)));
  const title = energyWh === null ? t("unassigned.unknown") : t("unassigned.energy", { energy: energy(energyWh) });
  const facts = joinFacts([
    tOrNull(`unassigned_cause.${report.cause}`) ?? report.cause,
    moment(report.last_ms),
    report.connector !== null && t("unassigned.connector", { n: report.connector }),
    report.id_tag !== null && t("unassigned.card", { tag: report.id_tag }),
    energyWh === null && lastWh !== null && t("unassigned.meter", { energy: energy(lastWh) }),
  ]);
  return h(
    "li",
    {},
    h("span", {}, h("strong", {}, title), caption(facts)),
    linkButton(t("unassigned.assign"), bill),
    linkButton(t("unassigned.dismiss"), dismiss),
  );
}

function Connector({ station, number, connector, commands: { disabled, run, askAndRun } }) {
  const { point_id: pointId } = connector;
  async function begin() {
    const idTag = await askForCard(station, number, await cardsAt(station));
    if (idTag !== null) run(() => start(station, number, idTag), "station.started");
  }
  const release = () => askAndRun("unlock", () => unlock(station, number), "station.unlocked", { n: number });
  const button = (name, act) =>
    linkButton(t(`station.${name}`), act, {
      disabled,
      "aria-label": t(`station.${name}_of`, { id: station.id, n: number }),
    });
  const isUsable = station.connected && station.registration === "ACCEPTED";
  const isFree = pointId !== null && !isCharging(connector) && IDLE.includes(connector.status);
  const link = h("a", { href: pointId && `#/point/${pointId}` }, connectorPoint(connector));
  return h(
    "li",
    {},
    h("span", { class: "number" }, number),
    h("span", { class: "what" }, link, caption(connectorState(connector))),
    isUsable && isFree && button("start", begin),
    isUsable && button("unlock", release),
  );
}
