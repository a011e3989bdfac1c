// Buttons that save an export of the API as a file.

import { apiUrl, Problem, query, Unreachable } from "./api.js";
import { saveFile } from "./dom.js";
import { language, t } from "./i18n.js";
import { icon } from "./icons.js";
import { busyButton } from "./page_parts.js";
import { explain } from "./problems.js";
import { toast } from "./toast.js";

/** Return the button. `describe()` returns `{path, values, name}`: the request, and the name of the file. */
export function downloadButton(label, describe, props = {}) {
  async function download() {
    const { path, values, name } = describe();
    // A spreadsheet's separators depend on the country, too.
    const spreadsheet = navigator.languages.find((each) => each.slice(0, 2) === language().slice(0, 2)) ?? language();
    saveFile(
      await fetchFile(path + query({ ...values, language: values.format === "csv" ? spreadsheet : null })),
      name,
    );
  }
  const onFailed = (error) => toast(`${t("charges.export_failed")} ${explain(error)}`, "bad");
  return busyButton([icon("download"), label], download, props, onFailed);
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
