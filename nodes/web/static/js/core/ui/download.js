// Buttons that save an export of the API as a file.

import { apiUrl, get, missingNodes, Problem, query, Unreachable } from "../api.js";
import { language, t } from "../i18n.js";
import { saveFile } from "../page.js";
import { explain } from "../problems.js";
import { toast } from "../toast.js";
import { icon } from "./icons.js";
import { busyButton } from "./page_parts.js";

const DRIVER_DATA_MS = 900_000; // nodes search years of history

/** Return the button. `describe()` returns `{path, values, name}`: the request, and the name of the file. */
export function downloadButton(label, describe, props = {}) {
  async function download() {
    const { path, values, name } = describe();
    // A spreadsheet's separators depend on the country, too.
    const spreadsheet = navigator.languages.find((each) => each.slice(0, 2) === language().slice(0, 2)) ?? language();
    const file = await fetchFile(path + query({ ...values, language: values.format === "csv" ? spreadsheet : null }));
    saveFile(file, name);
  }
  const onError = (error) => toast(`${t("charges.export_failed")} ${explain(error)}`, "bad");
  return busyButton([icon("download"), label], download, { ...props, onError });
}

/** Return a whole file. A link would save an error, or a part, under its name. */
async function fetchFile(path) {
  try {
    const response = await fetch(apiUrl(path), { cache: "no-store", redirect: "error" });
    if (!response.ok) throw new Problem(response.status, await response.json().catch(() => ({})), null);
    return await response.blob();
  } catch (error) {
    throw error instanceof Problem ? error : new Unreachable(error.message);
  }
}

/** Return the button that downloads all data of a driver. */
export function exportButton(driverId, label) {
  async function download() {
    const data = await get("/v1/driver-data", { driver_id: driverId }, { timeoutMs: DRIVER_DATA_MS });
    const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
    saveFile(file, `recarga-${data.driver_id}.json`);
    if (data.missing.length > 0) toast(t("export.incomplete", { nodes: missingNodes(data).join(", ") }), "bad");
  }
  return busyButton([icon("download"), label], download);
}
