// Subscription to the points' public topics at the MQTT broker, over WebSocket, if the server names a broker. It
// shows the points' statuses even if no node responds. Reservations never depend on it.

import { backoff } from "./backoff.js";
import { emitter } from "./emitter.js";
import { pageSetting } from "./page.js";
import { isLocal, onScope } from "./scope.js";
import { now } from "./server_time.js";

const STATES = "pontos/+/disponibilidade";
const SPLIT_STATES = "pontos/+/+/disponibilidade"; // RabbitMQ takes the dot in a point's id for a slash
const VALIDITY = "pontos/+/validade";
const FIRST_VALIDITY_MS = 60_000; // a running node announces its validity three times within this period
const CONNECT_MS = 10_000;
const KEEPALIVE_S = 60;

const url = pageSetting("broker") ?? null;
const heardIds = new Set(); // the points with a message on the present connection
const validUntilMs = new Map(); // by node: after that, its points' states are unknown
const messages = emitter();
const changed = emitter();

/**
 * `isLive`: whether the subscription is active. `sinceMs`: when the present subscription began. `cluster`: the name of
 * the page's network; null: no node has told the name yet.
 */
export const broker = { isLive: false, sinceMs: 0, cluster: null };

/**
 * Call `listener` with `{point, isRetained}` for every message. `isRetained`: the message is older than the
 * subscription.
 */
export const onPointHeard = messages.subscribe;

/** Call `listener` whenever `isLive` changes. */
export const onBroker = changed.subscribe;

/** Connect and subscribe for as long as the page is open, if there is a broker. */
export async function followBroker() {
  if (url === null) return;
  const { default: mqtt } = await import("../../vendor/mqtt/mqtt.esm.js"); // larger than the whole page, so it is loaded only if needed
  if (isLocal()) return;
  const waits = backoff(1_000, 60_000);
  const client = mqtt.connect(url, {
    protocolVersion: 4,
    clientId: `recarga-web-${crypto.getRandomValues(new Uint32Array(2)).join("-")}`,
    keepalive: KEEPALIVE_S,
    connectTimeout: CONNECT_MS,
    reconnectPeriod: waits.next(),
    reconnectOnConnackError: true, // a broker that is starting or overloaded refuses for a while
    resubscribe: false,
    timerVariant: "native", // the default is a worker made of a script text, which the policy forbids
  });
  client.on("connect", () => {
    waits.reset();
    client.subscribe([STATES, VALIDITY], { qos: 0 }, (error, granted) =>
      setLive(!error && granted.some(({ topic, qos }) => topic === STATES && qos < 128)),
    );
    client.subscribe(SPLIT_STATES, { qos: 0 }, () => {}); // other brokers may refuse it
  });
  client.on("close", () => {
    client.options.reconnectPeriod = waits.next();
    heardIds.clear();
    setLive(false);
  });
  client.on("error", () => {}); // `close` follows, and a reconnect
  client.on("message", (topic, payload, packet) => {
    if (topic.endsWith("/validade")) return readValidity(topic, payload);
    const point = read(topic, payload);
    if (point === null) return;
    heardIds.add(point.id);
    messages.emit({ point, isRetained: packet.retain });
  });
  onScope(() => isLocal() && client.end(true)); // it would bring every point of a large network
}

/**
 * Whether the subscription shows that a point's stored status is current. `listedMs`: when the server last listed the
 * points. The point's node must be alive, and no message may have been missed. Some brokers, such as RabbitMQ, don't
 * repeat the retained states for a new subscription.
 */
export function isConfirmed(point, listedMs) {
  const isAlive = (validUntilMs.get(point.node) ?? broker.sinceMs + FIRST_VALIDITY_MS) > now();
  const hasMissedNothing = listedMs >= broker.sinceMs || heardIds.has(point.id);
  return isAlive && hasMissedNothing;
}

/** Whether a message is from another network on the same broker. Nodes of 0.16.0 name no cluster. */
const isOfOtherNetwork = (cluster) => cluster !== undefined && broker.cluster !== null && cluster !== broker.cluster;

function readValidity(topic, payload) {
  try {
    const { node, cluster, data } = JSON.parse(payload.toString());
    if (isOfOtherNetwork(cluster)) return;
    if (topic === `pontos/${node}/validade` && Number.isFinite(data.valid_until_ms))
      validUntilMs.set(node, data.valid_until_ms);
  } catch {
    // not valid JSON: the last time stays
  }
}

/**
 * Return the point in a message, in the form of the API's lists, or null for an invalid message. Anybody may publish
 * at some brokers, so a message must come from the point's own node by its fields.
 */
function read(topic, payload) {
  const id = topic.split("/").slice(1, -1).join(".");
  try {
    const { type, node, cluster, subject, epoch, pointseq, data } = JSON.parse(payload.toString());
    const isOwn = subject === id && data.id === id && id.startsWith(`${node}.`);
    if (
      type !== "recarga.point.availability" ||
      !isOwn ||
      isOfOtherNetwork(cluster) ||
      !isPoint(data) ||
      !Number.isSafeInteger(epoch) ||
      !Number.isSafeInteger(pointseq)
    )
      return null;
    return { ...data, node, witness: [epoch, pointseq], stale: false };
  } catch {
    return null;
  }
}

/** Whether all members are there that views need: an invalid message must not break them. */
function isPoint({ name, status, currency, price_per_kwh_minor: price, max_power_w: power, location, terms }) {
  const areWords = [name, status, currency].every((each) => typeof each === "string");
  const areObjects = [location, terms].every((each) => typeof each === "object" && each !== null);
  return areWords && areObjects && Number.isFinite(price) && Number.isFinite(power);
}

function setLive(isLive) {
  if (broker.isLive === isLive) return;
  broker.isLive = isLive;
  if (isLive) broker.sinceMs = now();
  changed.emit(broker);
}
