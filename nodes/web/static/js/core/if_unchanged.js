// Changes of a reservation or a waiting entry that take effect only on the version that the user saw.

import { call, get, Problem, silentNodeOf } from "./api.js";

const CHANGED = ["record-changed", "moved-meanwhile"];

/** Return the path of a reservation, or of a waiting entry, which alone has a position. */
export const pathOf = (booking) => `/v1/${"position" in booking ? "waiting" : "reservations"}/${booking.id}`;

/** Whether a change was refused because its booking is no longer as the user saw it. */
export const isOutdated = (error) => CHANGED.includes(error?.kind);

/**
 * Resolve to the requests of one press in an order that changes nothing if a booking has changed: that booking's request
 * comes first. Requests about bookings whose node is down are left out, so the last request has to cover those bookings.
 */
export async function inSafeOrder(requests) {
  const changed = [];
  const others = [];
  const reads = requests.map(({ before }) => before && get(pathOf(before)).catch((error) => error));
  for (const [at, present] of (await Promise.all(reads)).entries()) {
    if (present instanceof Problem && silentNodeOf(present.body)) continue;
    const hasChanged = present?.witness && String(present.witness) !== String(requests[at].before.witness);
    (hasChanged ? changed : others).push(requests[at]);
  }
  return [...changed, ...others];
}

/** As `call`, for a change of the booking `seen`. */
export function callIfUnchanged(seen, method, path, options = {}) {
  const condition = seen.version ? `${path.includes("?") ? "&" : "?"}if_version=${seen.version}` : "";
  return call(method, path + condition, options);
}
