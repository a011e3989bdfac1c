// An operator ends a driver's charge.

import { h } from "preact";
import { useRef } from "preact/hooks";
import { get } from "../../core/api.js";
import { readTariff } from "../../core/estimate.js";
import { energy } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { submit } from "../../core/outbox.js";
import { nameOfPoint, refreshPoint } from "../../core/point_store.js";
import { explainOutcome, toastError } from "../../core/problems.js";
import { refreshResponses } from "../../core/responses.js";
import { toast } from "../../core/toast.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, buttonLink, buttonRow, softText, stack } from "../../core/ui/elements.js";

const CONFIRM_READS = 10;
const CONFIRM_PAUSE_MS = 500;

/** Ask, saying what a stop does at this point, and then stop the charge. */
async function stopCharge(sessionId) {
  const path = `/v1/sessions/${sessionId}`;
  const session = await get(path);
  const values = {
    driver: session.driver_id,
    point: nameOfPoint(session.point_id),
    station: session.station_id,
    energy: energy(session.energy_wh),
  };
  if (session.status === "ACTIVE") {
    const { version } = await get(`/v1/reservations/${session.reservation_id}`); // each reading changes the session
    const link = await linkOf(session);
    const effect = h("p", { class: link === "offline" ? "note bad" : "soft" }, t(`stop.${link}`, values));
    const fee = link === "online" && (await hasIdleFee(session)) && softText(t("stop.idle_fee"));
    if (!(await confirm(t("stop.ask", values), t("stop.button"), t("stop.no"), stack(effect, fee)))) return;
    const request = { kind: "stop", method: "POST", path: ifVersion(`${path}/stop?by=operator`, version), body: {} };
    const entry = await submit(request).finished;
    if (entry.state !== "done") toast(explainOutcome(entry), "bad");
    else if (link === "offline") toast(t("stop.done_offline", values));
    else tellEnd(await afterConfirmation(entry.answer), "stop.done", values);
  } else tellEnd(session, "stop.over", values);
  refreshPoint(session.point_id).catch(() => {}); // events bring it, too
  await refreshResponses();
}

/** Resolve to a stopped session as soon as its station has confirmed the stop, or else after a few seconds. */
async function afterConfirmation(stopped) {
  let session = stopped;
  for (let reads = 0; session.stop_pending && reads < CONFIRM_READS; reads++) {
    await new Promise((resolve) => setTimeout(resolve, CONFIRM_PAUSE_MS));
    session = await get(`/v1/sessions/${session.id}`).catch(() => session);
  }
  return session;
}

/** Show the text `key`, unless energy may still flow. */
function tellEnd(session, key, values) {
  if (session.stop_pending) toast(t("stop.unconfirmed", values), "bad");
  else toast(t(key, values));
}

/** Return `online`, `offline` or `no_station`. A point's state says "offline" only after some seconds, so ask its node. */
async function linkOf({ station_id: stationId, point_id: pointId }) {
  if (stationId === null) return "no_station";
  const station = await get(`/v1/stations/${encodeURIComponent(stationId)}`, { node: pointId.split(".")[0] }).catch(
    () => null,
  );
  return station?.connected ? "online" : "offline";
}

/** Whether a session's tariff has a price for idle time. */
async function hasIdleFee({ tariff_id: tariffId }) {
  const tariff = tariffId && (await readTariff(tariffId));
  return Boolean(tariff?.summary.prices.some(({ kind, price }) => kind === "idle" && Number(price) > 0));
}

/** The button. With a `label`, which names it for screen readers, its text is short. */
export function StopButton({ sessionId, label, look = "danger" }) {
  const isBusy = useRef(false); // a disabled button would lose the focus, which the dialog gives back
  async function press() {
    if (isBusy.current) return;
    isBusy.current = true;
    await stopCharge(sessionId).catch(toastError);
    isBusy.current = false;
  }
  return actionButton(t(label ? "stop.short" : "stop.button"), press, { class: look, "aria-label": label });
}

/** What an operator sees of a running charge on its point's page. */
export const OperatorsCharge = ({ sessionId }) =>
  buttonRow(h(StopButton, { sessionId }), buttonLink(`#/operator/charges/${sessionId}`, t("stop.show")));
