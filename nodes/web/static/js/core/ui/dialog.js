// Modal dialogs. They are drawn with the page, so a component in a dialog follows the store like any other.

import { createContext, h } from "preact";
import { useContext, useId, useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../i18n.js";
import { redraw } from "../store.js";
import { actionButton, buttonRow, insteadOfDefault, smallText } from "./elements.js";
import { FormError, useFields } from "./form.js";

const opened = new Set();
const OwnDialog = createContext(null);

/**
 * Show a component that draws a `Dialog` or a `FormDialog`. Resolves, when the dialog has closed, to its result or null.
 */
export async function openDialog(Component, props = {}) {
  const dialog = { Component, props, element: { current: null }, result: null, closed: null, onClosed: null };
  dialog.closed = new Promise((resolve) => (dialog.onClosed = resolve));
  opened.add(dialog);
  redraw();
  await dialog.closed;
  opened.delete(dialog);
  redraw();
  return dialog.result;
}

/** All open dialogs. */
export const Dialogs = () =>
  [...opened].map((dialog) => h(OwnDialog.Provider, { key: dialog, value: dialog }, h(dialog.Component, dialog.props)));

/** Return the dialog around a component, or null: `{closed, close(result)}`. `closed` is a promise. */
export function useDialog() {
  const dialog = useContext(OwnDialog);
  function close(result = null) {
    dialog.result = result;
    dialog.element.current?.close();
  }
  return dialog && { closed: dialog.closed, close };
}

/**
 * A dialog without a layout, which the element with the id `titleId` names. `look` is a class. Escape and the browser's
 * Back close a dialog, unless it `isRequired`.
 */
export function BareDialog({ titleId, look = "", isRequired = false, children }) {
  const dialog = useContext(OwnDialog);
  const { element } = dialog;
  useLayoutEffect(() => {
    const close = () => isRequired || element.current.close();
    element.current.showModal();
    addEventListener("hashchange", close);
    return () => removeEventListener("hashchange", close);
  }, []);
  function onClose() {
    if (isRequired && dialog.result === null)
      element.current.showModal(); // browsers obey a second Escape
    else dialog.onClosed();
  }
  const onCancel = (event) => isRequired && event.preventDefault();
  const props = { ref: element, class: `dialog ${look}`, "aria-labelledby": titleId, onClose, onCancel };
  return h("dialog", props, children);
}

/** A `BareDialog` that a `title` or a `question` names. With `form`, the props of a form, the content is in that form. */
export function Dialog({ title, question, look, form, isRequired, children }) {
  const id = useId();
  const content = h(
    form ? "form" : "div",
    { class: "stack", ...form },
    h(title ? "h2" : "p", { id }, title ?? question),
    children,
  );
  return h(BareDialog, { titleId: id, look, isRequired }, content);
}

/** Return a button that closes its dialog with a result. */
export const closingButton = (label, result = null, props = {}) => h(ClosingButton, { result, ...props }, label);

function ClosingButton({ result, children, ...props }) {
  const { close } = useDialog();
  return actionButton(children, () => close(result), props);
}

/**
 * Show a question or statement with buttons. `content` stands between them: an element, which stays as it is, or a
 * function that returns one, which follows the store.
 */
export function choose(question, buttons, content = null) {
  const shownContent = () => (typeof content === "function" ? h(content) : content);
  return openDialog(() => h(Dialog, { question }, shownContent(), buttonRow(buttons)));
}

/** Show a text and some content until the user closes the dialog. */
export const inform = (text, content) =>
  choose(text, closingButton(t("close"), null, { class: "primary", autofocus: true }), content);

/** Ask a question. Resolves to true for `yes`; Escape means no, and so does Enter, because `no` has the focus. */
export async function confirm(question, yes, no = t("cancel"), content = null, look = "primary") {
  const buttons = [closingButton(yes, true, { class: look }), closingButton(no, null, { autofocus: true })];
  return (await choose(question, buttons, content)) === true;
}

/**
 * A dialog with a form. It closes when `onSend()` returns, or resolves to, a result other than null. A result that
 * arrives after the user has closed the dialog still counts.
 */
export function FormDialog({ title, look, yes, no = t("cancel"), onSend, children }) {
  const dialog = useContext(OwnDialog);
  const { close } = useDialog();
  const isSending = useRef(false);
  async function send() {
    if (isSending.current) return;
    isSending.current = true;
    dialog.result = onSend();
    const result = await dialog.result;
    isSending.current = false;
    if (result !== null) close(result);
  }
  const buttons = buttonRow(h("button", { type: "submit", class: "primary" }, yes), closingButton(no));
  return h(Dialog, { title, look, form: { noValidate: true, onSubmit: insteadOfDefault(send) } }, children, buttons);
}

/**
 * Show a form until `send(values, form)` resolves to something other than null; resolves to that, or to null. What it
 * throws is shown at the fields. `hint` is a text or an element, and `fields` are as in `useFields`.
 */
export const askForFields = (title, hint, fields, yes, send) =>
  openDialog(FieldsDialog, { title, hint, fields, yes, send });

function FieldsDialog({ title, hint, fields, yes, send }) {
  const { form, elements } = useFields(fields);
  function onSend() {
    const values = form.read();
    return values && send(values, form).catch((refusal) => form.revealRefusal(refusal));
  }
  const shownHint = typeof hint === "string" ? hint && smallText(hint) : hint;
  return h(FormDialog, { title, yes, onSend }, shownHint, elements, h(FormError, { form }));
}
