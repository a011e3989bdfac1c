// A text that the operator enters elsewhere, such as an address or a token.

import { caption, h, linkButton } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { toast } from "../core/toast.js";

/** Return the text below its label, with a button that copies it. */
export function copyRow(label, text) {
  const code = h("code", {}, text);
  async function copy() {
    getSelection().selectAllChildren(code);
    await navigator.clipboard?.writeText(text).then(
      () => toast(t("stations.copied")),
      () => {},
    ); // pages without TLS have none
  }
  const button = linkButton(t("stations.copy"), copy, { "aria-label": `${t("stations.copy")}: ${label}` });
  return h("div", { class: "copy-row" }, caption(label), h("p", { class: "line" }, code, button));
}
