// The requests of vehicles.yaml for k6. Settings come from the environment, as for locustfile.py.
import execution from "k6/execution";
import http from "k6/http";

const { URL, RUN, POINTS, VEHICLES_PER_S, CONNECTIONS, SECONDS } = __ENV;

export const options = {
  scenarios: {
    drivers: {
      executor: "constant-arrival-rate",
      rate: Number(VEHICLES_PER_S),
      duration: `${SECONDS}s`,
      preAllocatedVUs: Number(CONNECTIONS),
    },
  },
};

function params(name, key, more) {
  const headers = { "Recarga-Timeout-Ms": "1800", "Recarga-Timing": "?1", "Idempotency-Key": `"${key}"`, ...more };
  return { headers, tags: { name } };
}

export default function () {
  const driver = `driver-${execution.scenario.iterationInTest}-${RUN}`;
  const start = Date.now() + 20;
  const point = `server1.p${Math.floor(Math.random() * POINTS)}`;
  const wish = JSON.stringify({ point_id: point, driver_id: driver, start_ms: start, end_ms: start + 60000 });
  const json = { "Content-Type": "application/json" };
  const reserved = http.post(`${URL}/v1/reservations`, wish, params("reserve", `${driver}-1`, json));
  if (reserved.status === 201) {
    http.del(`${URL}/v1/reservations/${reserved.json("id")}?driver_id=${driver}`, null, params("cancel", `${driver}-2`));
  }
}
