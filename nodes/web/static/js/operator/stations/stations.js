// Requests about charging stations (OCPP) and drivers' cards. Each belongs to a node; any node passes the request on.

import { call, query } from "../../core/api.js";
import { listEverywhere } from "../../core/everywhere.js";
import { compareTexts } from "../../core/format.js";
import { ifVersion } from "../../core/if_unchanged.js";

const COMMAND_MS = 70_000; // nodes give a station 30 s to respond, and as long for a call before
export const CARD_TAG = /^[ -~]{1,36}$/; // of a trimmed text
export const POLL_MS = 5_000;
const CARDS_MOST = 1_000;
const DONE = ["Accepted", "Scheduled", "Unlocked"];

/** Return the API's path of a station, or of a part of it. */
export const stationPath = ({ id, node = null }, more = "", values = {}) =>
  `/v1/stations/${encodeURIComponent(id)}${more}${query({ node, ...values })}`;
/** Options of a request that waits for a station. */
export const patient = { timeoutMs: COMMAND_MS, headers: { "Recarga-Timeout-Ms": String(COMMAND_MS) } };
const isOld = ({ protocol }) => protocol === null || protocol === "ocpp1.6";

/** Return `{items, missing}`: the stations of these nodes, or of all. Those that wait to be accepted come first. */
export async function readStations(nodes = null) {
  const { items, missing } = await listEverywhere("/v1/stations", {}, nodes);
  const waits = ({ registration }) => Number(registration === "PENDING");
  return { items: items.sort((a, b) => waits(b) - waits(a) || compareTexts(a.id, b.id)), missing };
}

// The following change a station. They return null, or why it has refused: in OCPP's words, or empty if it said nothing.

/** Accept or reject a station, or change the points of its connectors. */
export async function changeStation(station, body) {
  await call("PUT", ifVersion(stationPath(station), station.version), { body, ...patient });
  return null;
}

/** Delete a station; with `force`, even if it may have energy to report. */
export async function deleteStation(station, force) {
  await call("DELETE", ifVersion(stationPath(station, "", { force: force || null }), station.version), patient);
  return null;
}

/** Remove a report that fits no charge from a station's list. */
export async function dismissUnassigned(station, number) {
  await call("DELETE", stationPath(station, `/unassigned/${number}`));
  return null;
}

async function command(station, action, payload) {
  const { data } = await call("POST", stationPath(station, "/commands"), { body: { action, payload }, ...patient });
  if (data.status === "TIMED_OUT") return "";
  const answer = data.response.status ?? data.response.code ?? data.status;
  return data.status === "ANSWERED" && DONE.includes(answer) ? null : answer;
}

/** Restart a station; a running charge may end first. */
export const restart = (station) => command(station, "Reset", { type: isOld(station) ? "Soft" : "OnIdle" });

/** Release the cable of a connector. */
export const unlock = (station, connector) =>
  command(
    station,
    "UnlockConnector",
    isOld(station) ? { connectorId: connector } : { evseId: connector, connectorId: 1 },
  );

/** Begin a charge, as if the driver had shown the card. */
export function start(station, connector, card) {
  if (isOld(station)) return command(station, "RemoteStartTransaction", { connectorId: connector, idTag: card });
  const remoteStartId = crypto.getRandomValues(new Uint32Array(1))[0] >>> 1; // OCPP's integers are signed
  return command(station, "RequestStartTransaction", {
    evseId: connector,
    remoteStartId,
    idToken: { idToken: card, type: "ISO14443" },
  });
}

/** Return the cards of these nodes, each once. */
export async function readCards(nodes) {
  const { items: found } = await listEverywhere("/v1/cards", { limit: CARDS_MOST }, nodes);
  return [...new Map(found.map((card) => [card.id_tag, card])).values()].sort((a, b) =>
    a.id_tag.localeCompare(b.id_tag),
  );
}
