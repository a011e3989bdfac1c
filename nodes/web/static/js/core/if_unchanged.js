// Changes that take effect only on the version of a record that the user saw.

/**
 * Return a change's path with the version that the user saw. Without a version, the record must not exist yet. An older
 * node shows no version, and says that it has ignored the condition.
 */
export const ifVersion = (path, version) => `${path}${path.includes("?") ? "&" : "?"}if_version=${version ?? 0}`;

/** Whether a change was refused because its record is no longer as the user saw it. */
export const isOutdated = (error) => error?.kind === "record-changed";

/** Return the path of a reservation, or of a waiting entry, which alone has a position. */
export const pathOf = (booking) => `/v1/${"position" in booking ? "waiting" : "reservations"}/${booking.id}`;

/** Return the members `{path, before}` of a request that changes the booking `seen`. `rest` continues the booking's path. */
export const changeOf = (seen, rest = "") => ({ path: ifVersion(pathOf(seen) + rest, seen.version), before: seen });
