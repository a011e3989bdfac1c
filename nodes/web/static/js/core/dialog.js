// Modal dialogs.

import { actionButton, buttonRow, elementsOf, errorText, h, smallText, stack } from "./dom.js";
import { readFields } from "./form_field.js";
import { t } from "./i18n.js";
import { showRefusal } from "./problems.js";

/**
 * Show a dialog until it closes, also when the browser's Back leaves the view behind it. Resolves to its return value.
 */
export function openDialog(dialog) {
  return new Promise((resolve) => {
    const close = () => dialog.close();
    addEventListener("hashchange", close);
    dialog.addEventListener("close", () => {
      removeEventListener("hashchange", close);
      dialog.remove();
      resolve(dialog.returnValue);
    });
    document.body.append(dialog);
    dialog.showModal();
  });
}

let dialogs = 0;

/** Show a dialog that `title`, an element, names. Resolves to the value of the `closingButton` that was pressed, or to "". */
export function showDialog(title, content, className = "") {
  title.id = `dialog-${++dialogs}`;
  return openDialog(h("dialog", { class: `dialog ${className}`, "aria-labelledby": title.id }, stack(title, content)));
}

/** Return a button that closes its dialog with a value. */
export const closingButton = (label, value = "", props = {}) =>
  actionButton(label, ({ target }) => target.closest("dialog").close(value), props);

/** Show a question or statement with buttons; `content` is an element between them. */
export const choose = (text, buttons, content = null) => showDialog(h("p", {}, text), [content, buttonRow(buttons)]);

/** Show a text and an element until the user closes the dialog. */
export const inform = (text, content) =>
  choose(text, closingButton(t("close"), "", { class: "primary", autofocus: true }), content);

/**
 * Ask a question; `content` is an element below it. Resolves to true for `yes`; Escape means no, and so does Enter, because
 * `no` has the focus.
 */
export async function confirm(question, yes, no = t("cancel"), content = null, look = "primary") {
  const buttons = [closingButton(yes, "yes", { class: look }), closingButton(no, "", { autofocus: true })];
  return (await choose(question, buttons, content)) === "yes";
}

/** Show a form until `send()` returns, or resolves to, something other than null. Resolves to that, or to null. */
export async function askWithForm(title, content, yes, send, className = "", no = t("cancel")) {
  let sending = null;
  async function submit(event) {
    event.preventDefault();
    if (sending !== null) return;
    sending = Promise.resolve(send());
    if ((await sending) === null) sending = null;
    else dialog.close();
  }
  const form = h(
    "form",
    { class: "stack", novalidate: true, onsubmit: submit },
    h("h2", { id: "form-title" }, title),
    content,
    buttonRow(h("button", { type: "submit", class: "primary" }, yes), closingButton(no)),
  );
  const dialog = h("dialog", { class: `dialog ${className}`, "aria-labelledby": "form-title" }, form);
  await openDialog(dialog);
  return sending;
}

/**
 * Show a form of `fields`, which are named as the API's errors name them, until `send(values, errorElement)` resolves to
 * something other than null. What it throws is shown at the fields. `hint` is a text or an element.
 * Resolves as `askWithForm` does.
 */
export function askForFields(title, hint, fields, yes, send) {
  const error = errorText();
  return askWithForm(
    title,
    [typeof hint === "string" ? hint && smallText(hint) : hint, elementsOf(fields), error],
    yes,
    () => {
      const values = readFields(fields);
      return values && send(values, error).catch((refusal) => showRefusal(refusal, fields, error));
    },
  );
}
