// The network's open alerts.

import { useGet } from "../../core/ui/hooks.js";

const POLL_MS = 10_000;

/** As `useRead`, for the open alerts. */
export const useAlerts = () => useGet("/v1/alerts", {}, POLL_MS);
