// The dialogs in which a user signs in with a token, or gives a name.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { get, Problem } from "../api.js";
import { t } from "../i18n.js";
import { explain } from "../problems.js";
import { closingButton, Dialog, useDialog } from "./dialog.js";
import { buttonRow, errorText, insteadOfDefault, softText } from "./elements.js";
import { useRead } from "./hooks.js";

const BLOCK_CHECK_MS = 5_000;
const HEADER_VALUE = /^[\x21-\x7e]+$/; // `fetch` throws for any other

/**
 * The dialog that stays until `onToken(token)` accepts a token. `block` is the error that says that the driver is blocked,
 * or null; then the dialog also ends, after `onUnblocked()`, when the block is lifted.
 */
export function SignInDialog({ block, onToken, onUnblocked }) {
  const { close } = useDialog();
  const input = useRef(null);
  const [error, setError] = useState("");
  const [isChecking, setChecking] = useState(false);
  const session = useRead(block && "session", () => get("/v1/session", {}, { signsIn: false }), BLOCK_CHECK_MS);
  const isBlocked = block !== null && session.data === null && session.error?.status !== 401;
  useLayoutEffect(() => {
    if (session.data !== null)
      onUnblocked().then(
        () => close(true),
        () => {},
      );
  }, [session.data]);

  async function send() {
    const token = input.current.value.trim();
    if (token.includes("#/invite/")) return location.assign(token.slice(token.indexOf("#")));
    setChecking(true);
    try {
      if (!HEADER_VALUE.test(token)) throw new Problem(401, {}, null);
      await onToken(token);
      close(true);
    } catch (problem) {
      setError(refusalText(problem));
      input.current.focus();
    }
    setChecking(false);
  }

  const secret = { type: "password", autocomplete: "off", spellcheck: false };
  return h(
    Dialog,
    { title: t("session.title"), look: "sign-in", isRequired: true, form: { onSubmit: insteadOfDefault(send) } },
    softText(t("session.why")),
    ["localhost", "127.0.0.1"].includes(location.hostname) && softText(t("session.own_network")),
    h("label", { for: "token" }, t("session.token")),
    h("input", { ref: input, id: "token", class: "mono", required: true, ...secret }),
    errorText(error || (isBlocked && explain(block))),
    h("button", { class: "primary", type: "submit", disabled: isChecking }, t("session.enter")),
  );
}

function refusalText(problem) {
  if (problem.kind === "driver-blocked") return explain(problem);
  return t(problem instanceof Problem ? "session.refused" : "session.away");
}

/** The dialog that passes a driver's name to `onName`. With `next`, the text of its button, a name is required. */
export function NameDialog({ name, next, onName }) {
  const [typed, setTyped] = useState(name);
  const onInput = ({ target }) => setTyped(target.value);
  const rule = next !== null && { required: true, pattern: ".*\\S.*" };
  return h(
    Dialog,
    { title: t("driver.title"), form: { method: "dialog", onSubmit: () => onName(typed) } },
    softText(t("driver.why")),
    h("label", { for: "driver-name" }, t("driver.name")),
    h("input", { id: "driver-name", maxlength: 100, autocomplete: "name", value: typed, onInput, ...rule }),
    buttonRow(h("button", { class: "primary" }, next ?? t("save")), closingButton(t("cancel"))),
  );
}
