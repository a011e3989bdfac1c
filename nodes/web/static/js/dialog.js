// Modal dialogs.

import { h } from "./dom.js";
import { t } from "./i18n.js";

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

/** Show a text and an element until the user closes the dialog. */
export function inform(text, content, close) {
  const button = h("button", { type: "button", class: "primary", autofocus: true, onclick: () => dialog.close() }, close);
  const dialog = h("dialog", { class: "dialog", "aria-labelledby": "information" }, h("div", { class: "stack" }, h("p", { id: "information" }, text), content, h("div", { class: "buttons" }, button)));
  return openDialog(dialog);
}

/**
 * Ask a question; `content` is an element below it. Resolves to true for `yes`; Escape means no, and so does Enter, because
 * `no` has the focus.
 */
export async function confirm(question, yes, no, content = null, look = "primary") {
  const refuse = h("button", { type: "button", autofocus: true, onclick: () => dialog.close() }, no);
  const accept = h("button", { type: "button", class: look, onclick: () => dialog.close("yes") }, yes);
  const dialog = h("dialog", { class: "dialog", "aria-labelledby": "question" }, h("div", { class: "stack" }, h("p", { id: "question" }, question), content, h("div", { class: "buttons" }, accept, refuse)));
  return (await openDialog(dialog)) === "yes";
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
  const close = h("button", { type: "button", onclick: () => dialog.close() }, no);
  const form = h("form", { class: "stack", novalidate: true, onsubmit: submit }, h("h2", { id: "form-title" }, title), content, h("div", { class: "buttons" }, h("button", { type: "submit", class: "primary" }, yes), close));
  const dialog = h("dialog", { class: `dialog ${className}`, "aria-labelledby": "form-title" }, form);
  await openDialog(dialog);
  return sending;
}
