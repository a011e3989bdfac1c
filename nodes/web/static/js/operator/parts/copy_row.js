// A text that the operator enters elsewhere, such as an address or a token.

import { h } from "preact";
import { useRef } from "preact/hooks";
import { t } from "../../core/i18n.js";
import { toast } from "../../core/toast.js";
import { caption, linkButton } from "../../core/ui/elements.js";

/** The text below its label, with a button that copies it. */
export function CopyRow({ label, text }) {
  const code = useRef(null);
  function copy() {
    getSelection().selectAllChildren(code.current); // pages without TLS have no clipboard
    navigator.clipboard?.writeText(text).then(
      () => toast(t("stations.copied")),
      () => {},
    );
  }
  const button = linkButton(t("stations.copy"), copy, { "aria-label": `${t("stations.copy")}: ${label}` });
  const line = h("p", { class: "line" }, h("code", { ref: code }, text), button);
  return h("div", { class: "copy-row" }, caption(label), line);
}
