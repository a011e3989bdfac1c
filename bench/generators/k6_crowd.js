// The crowd of crowd.yaml for k6. Each virtual user opens its connection, and then sleeps until the common start time.
import { sleep } from "k6";
import http from "k6/http";
import { Counter, Trend } from "k6/metrics";

const { URL, DRIVERS } = __ENV;
const LEAD_MS = 1000 + 2 * DRIVERS;
const sentMs = new Trend("sent_ms");
const prepared = new Counter("prepared");

export const options = {
  discardResponseBodies: true,
  scenarios: { crowd: { executor: "per-vu-iterations", vus: Number(DRIVERS), iterations: 1 } },
};

export function setup() {
  return Date.now() + LEAD_MS;
}

export default function (dueMs) {
  const driver = `driver-${__VU}`;
  const start = dueMs + 3600000;
  const wish = JSON.stringify({ point_id: "server1.p0", driver_id: driver, start_ms: start, end_ms: start + 60000 });
  const params = { headers: { "Content-Type": "application/json", "Idempotency-Key": driver } };
  http.get(`${URL}/healthz`);
  const spareMs = dueMs - Date.now();
  sleep(Math.max(0, spareMs) / 1000);

  const calledMs = Date.now();
  const { status, timings } = http.post(`${URL}/v1/reservations`, wish, params);
  sentMs.add(calledMs - dueMs + timings.blocked + timings.sending);
  prepared.add(spareMs > 0 && timings.connecting === 0 && status !== 0);
}

export function handleSummary({ metrics }) {
  const { min, max } = metrics.sent_ms.values;
  return { stdout: JSON.stringify({ sending_ms: max - min, prepared: metrics.prepared.values.count }) };
}
