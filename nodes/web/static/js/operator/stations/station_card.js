// One station's state, connectors and unbilled reports, and what can be done with it.

import { confirm } from "../../core/dialog.js";
import {
  actionButton,
  buttonRow,
  caption,
  cardBody,
  h,
  keyed,
  linkButton,
  setLink,
  setProp,
  setText,
  smallText,
  stack,
} from "../../core/dom.js";
import { ago, energy, joinFacts, joinWords, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { iconButton } from "../../core/icons.js";
import { tag } from "../../core/page_parts.js";
import { nameOfPoint, points } from "../../core/point_store.js";
import { toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { findingsOfStation } from "../sites/site_check.js";
import { acceptStation, askForCard, askForPoints } from "./station_dialogs.js";
import { changeStation, deleteStation, dismissUnassigned, readCards, restart, start, unlock } from "./stations.js";

const IDLE = ["Available", "Preparing", "Occupied", "Reserved", null];

/** Return a station's state as a label. */
export function stateTag({ registration, connected, last_seen_ms: seenMs }) {
  if (registration !== "ACCEPTED")
    return tag(tOrNull(`station.${registration}`) ?? registration, registration === "PENDING" ? "warn" : "");
  return connected
    ? tag(t("station.online"), "good")
    : seenMs === null
      ? tag(t("stations.never"), "warn")
      : tag(t("station.offline"), "bad");
}

/** Return the state of a connector in words. OCPP 2.0.1 only says that it is occupied while it charges. */
export const connectorState = ({ point_id: id, status }) =>
  points.get(id)?.status === "CHARGING"
    ? t("connector_status.Charging")
    : (tOrNull(`connector_status.${status}`) ?? status);

/** Return `{element, show(station)}`. `read()` is awaited after each change. */
export function stationCard(read) {
  const cards = (station) => readCards([station.node]).catch(() => []);

  /** Do something with a station while its buttons are disabled, then read it again. `act` returns why the station has refused, or null;
   * undefined if the user has cancelled. */
  async function run(card, act, done) {
    card.isBusy = true;
    fillCard(card, card.station);
    try {
      const refusal = await act();
      if (refusal === null) toast(done);
      else if (refusal !== undefined)
        toast(
          refusal === ""
            ? t("station.silent", { id: card.station.id })
            : t("station.refused", { id: card.station.id, answer: refusal }),
          "bad",
        );
    } catch (error) {
      toastError(error);
    }
    card.isBusy = false;
    fillCard(card, card.station);
    await read();
  }

  /** Delete a station; if it may have energy to report, only after a second question. */
  async function remove(station) {
    try {
      return await deleteStation(station, false);
    } catch (error) {
      if (error.kind !== "reports-outstanding") throw error;
    }
    return (await confirm(t("station.force_ask", { id: station.id }), t("station.force")))
      ? deleteStation(station, true)
      : undefined;
  }

  /** As `run`, if the user confirms the action with this `name`. */
  async function askAndRun(card, name, act, doneKey, values = {}) {
    const { station } = card;
    if (await confirm(t(`station.${name}_ask`, { id: station.id, ...values }), t(`station.${name}`)))
      run(card, () => act(station), t(doneKey, { id: station.id }));
  }

  function newCard() {
    const button = (name, act, kind = "") =>
      actionButton(t(`station.${name}`), () => act(card.station), { class: kind });
    const accept = async (station) => {
      const wanted = await askForPoints(station);
      if (wanted !== null) run(card, () => acceptStation(station, wanted), t("station.accepted", { id: station.id }));
    };
    const actions = {
      accept: button("accept", accept, "primary"),
      points: button("points", accept),
      restart: button("restart", () => askAndRun(card, "restart", restart, "station.restarting")),
      reject: button("reject", () =>
        askAndRun(
          card,
          "reject",
          (station) => changeStation(station, { registration: "REJECTED" }),
          "station.rejected",
        ),
      ),
      remove: iconButton("trash", t("station.delete"), () => askAndRun(card, "delete", remove, "station.deleted")),
    };
    const card = h(
      "div",
      { class: "card station-card" },
      cardBody(
        h("p", { class: "line" }, h("span", {}), h("span", { class: "soft small" })),
        h("div", {}, smallText(), h("p", { class: "error" }), h("ul", { class: "unassigned" })),
        h("ul", { class: "connectors" }),
        stack(),
        buttonRow(Object.values(actions)),
      ),
    );
    card.actions = actions;
    card.isBusy = false;
    return card;
  }

  function fillCard(card, station) {
    card.station = station;
    const [line, facts, connectors, limits] = card.firstChild.children;
    const isAccepted = station.registration === "ACCEPTED";
    line.firstChild.replaceWith(stateTag(station));
    const model = joinWords([station.vendor, station.model]);
    const seen =
      station.connected || station.last_seen_ms === null
        ? null
        : t("station.seen", { ago: ago(now() - station.last_seen_ms) });
    setText(line.lastChild, seen ?? "");
    const firmware = station.firmware && t("stations.firmware", { version: station.firmware });
    const certificate = station.certificate_name && t("station.certificate", { name: station.certificate_name });
    setText(
      facts.children[1],
      station.warning ? t("station.warning", { ago: ago(now() - station.warning_ms), text: station.warning }) : "",
    );
    setText(
      facts.firstChild,
      joinFacts([
        model,
        station.serial,
        firmware,
        station.protocol?.replace("ocpp", "OCPP "),
        certificate,
        station.node,
      ]),
    );
    keyed(
      facts.lastChild,
      station.unassigned ?? [],
      ({ number }) => number,
      ({ number }) => newUnassigned(card, number),
      fillUnassigned,
    );
    keyed(
      connectors,
      Object.entries(station.connectors),
      ([number]) => number,
      ([number]) => newConnector(card, Number(number)),
      (row, [, connector]) => fillConnector(row, connector, card),
    );
    const siteIds = [...new Set(Object.values(station.connectors).flatMap((each) => each.site_id ?? []))];
    limits.hidden = siteIds.length === 0;
    findingsOfStation(station.id, siteIds).then(
      (found) =>
        limits.textContent !== found.map((each) => each.textContent).join("") && limits.replaceChildren(...found),
      () => {},
    ); // the page says if the node is gone
    const { accept, points: choose, restart: again, reject } = card.actions;
    accept.hidden = isAccepted;
    choose.hidden = !isAccepted;
    reject.hidden = station.registration === "REJECTED";
    again.hidden = !isAccepted || !station.connected;
    for (const button of Object.values(card.actions)) setProp(button, "disabled", card.isBusy);
  }

  function newUnassigned(card, number) {
    const dismiss = async () =>
      (await confirm(t("unassigned.dismiss_ask"), t("unassigned.dismiss"))) &&
      run(card, () => dismissUnassigned(card.station, number), t("unassigned.dismissed"));
    const report = () => card.station.unassigned.find((each) => each.number === number);
    const assign = () =>
      run(card, async () =>
        (await import("../billing/bill_dialogs.js")).assign(card.station, report(), await cards(card.station)),
      );
    return h(
      "li",
      {},
      h("span", {}, h("strong", {}), caption()),
      linkButton(t("unassigned.assign"), assign),
      linkButton(t("unassigned.dismiss"), dismiss),
    );
  }

  function fillUnassigned(row, report) {
    const [title, facts] = row.firstChild.children;
    setText(
      title,
      report.energy_wh === null
        ? t("unassigned.unknown")
        : t("unassigned.energy", { energy: energy(report.energy_wh) }),
    );
    const connector = report.connector !== null && t("unassigned.connector", { n: report.connector });
    const card = report.id_tag !== null && t("unassigned.card", { tag: report.id_tag });
    const meter =
      report.energy_wh === null && report.last_wh !== null && t("unassigned.meter", { energy: energy(report.last_wh) });
    setText(
      facts,
      joinFacts([
        tOrNull(`unassigned_cause.${report.cause}`) ?? report.cause,
        moment(report.last_ms),
        connector,
        card,
        meter,
      ]),
    );
  }

  function newConnector(card, number) {
    const begin = async () => {
      const idTag = await askForCard(card.station, number, await cards(card.station));
      if (idTag !== null)
        run(card, () => start(card.station, number, idTag), t("station.started", { id: card.station.id }));
    };
    const release = () =>
      askAndRun(card, "unlock", (station) => unlock(station, number), "station.unlocked", { n: number });
    const button = (name, onclick) =>
      linkButton(t(`station.${name}`), onclick, {
        "aria-label": t(`station.${name}_of`, { id: card.station.id, n: number }),
      });
    return h(
      "li",
      {},
      h("span", { class: "number" }, number),
      h("span", { class: "what" }, h("a", {}), caption()),
      button("start", begin),
      button("unlock", release),
    );
  }

  function fillConnector(row, { point_id: id, status }, card) {
    const [, what, begin, release] = row.children;
    const isCharging = points.get(id)?.status === "CHARGING";
    setLink(
      what.firstChild,
      id === null ? null : `#/point/${id}`,
      id === null ? t("station.no_point") : nameOfPoint(id),
    );
    setText(what.lastChild, connectorState({ point_id: id, status }));
    const { connected, registration } = card.station;
    const isUsable = connected && registration === "ACCEPTED";
    begin.hidden = !isUsable || id === null || isCharging || !IDLE.includes(status);
    release.hidden = !isUsable;
    setProp(begin, "disabled", card.isBusy);
    setProp(release, "disabled", card.isBusy);
  }

  const element = newCard();
  return { element, show: (station) => fillCard(element, station) };
}
