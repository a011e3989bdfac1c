// The button that downloads all data of a driver, for the operator and for the driver.

import { get, missingNodes } from "./api.js";
import { saveFile } from "./dom.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { busyButton } from "./page_parts.js";
import { toast } from "./toast.js";

const TIMEOUT_MS = 900_000; // nodes search years of history

/** Return the button; `whose()` returns the driver's name. */
export function exportButton(whose, label) {
  async function download() {
    const data = await get("/v1/driver-data", { driver_id: whose() }, { timeoutMs: TIMEOUT_MS });
    const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
    saveFile(file, `recarga-${data.driver_id}.json`);
    if (data.missing.length > 0) toast(t("export.incomplete", { nodes: missingNodes(data).join(", ") }), "bad");
  }
  return busyButton([icon("download"), label], download);
}
