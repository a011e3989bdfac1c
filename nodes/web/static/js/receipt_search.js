// Form that opens a receipt by its number.

import { h } from "./dom.js";
import { t } from "./i18n.js";

/** Return the form. */
export function receiptSearch() {
  const number = h("input", { required: true, pattern: "\\s*[A-Za-z0-9\\-]+\\.[Bb][0-9]+\\s*", title: t("receipt.number_rule"), placeholder: t("receipt.number"), "aria-label": t("receipt.number"), autocapitalize: "none", spellcheck: "false", size: 16 });
  function open(event) {
    event.preventDefault();
    location.hash = `#/receipt/${number.value.trim().toLowerCase()}`;
  }
  return h("form", { class: "inline", onsubmit: open }, number, h("button", { type: "submit" }, t("receipt.open")));
}
