// Statuses of points.

/** Statuses in the order of lists. UNAVAILABLE is not one of the API: see `withShownStatus`. */
export const STATUSES = [
  "AVAILABLE",
  "RESERVED",
  "CHARGING",
  "BLOCKED",
  "UNAVAILABLE",
  "INOPERATIVE",
  "OUTOFORDER",
  "UNKNOWN",
];

/** Return the status to show: one of a newer version counts as unknown. */
export const shown = (status) => (STATUSES.includes(status) ? status : "UNKNOWN");

/** Return a point as UNAVAILABLE if only its station makes it INOPERATIVE: unlike one under maintenance, it can be reserved. */
export const withShownStatus = (point) =>
  point.status === "INOPERATIVE" && point.maintenance === false ? { ...point, status: "UNAVAILABLE" } : point;

/** Whether a point with this status is out of service: it can't be used or reserved. */
export const isOutOfService = (status) => ["INOPERATIVE", "OUTOFORDER"].includes(shown(status));
