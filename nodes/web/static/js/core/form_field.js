// Form field with a label and an error message.

import { h, labelled, setOptions, setProp, setText } from "./dom.js";
import { t } from "./i18n.js";

/** @typedef {{value?: any, flaw?: string, exact?: string}} Checked `exact`: see `readRate`. */

/**
 * Return `{element, input, offer, read, fill, refuse, reveal}`. `check(text)` returns `{value}` or `{flaw}`, an error text;
 * `read()` returns the same for the present input and shows the error. `options`: pairs of value and label for a
 * select; `rows` makes a text area.
 * @param {{id: string, label: any, check?: (text: string) => Checked, [prop: string]: any}} field
 */
export function formField({ id, label, check = (value) => ({ value }), options, value, ...props }) {
  const flawText = h("small", { id: `${id}-flaw`, class: "error", role: "alert" });
  const input = h(options !== undefined ? "select" : "rows" in props ? "textarea" : "input", {
    id,
    "aria-describedby": flawText.id,
    autocomplete: "off",
    ...props,
  });
  if (options !== undefined) offer(options);
  if (value !== undefined) input.value = value; // a select takes it only once it has its options
  input.addEventListener("input", () => refuse(""));
  const element = h("div", { class: "field" }, labelled(label, input), flawText);

  function offer(pairs) {
    setOptions(input, pairs);
  }

  function refuse(flaw) {
    setText(flawText, flaw);
    setProp(input, "aria-invalid", flaw === "" ? null : "true");
  }

  function read() {
    const result = check(input.value);
    refuse(result.flaw ?? "");
    return result;
  }

  function fill(value) {
    input.value = value;
    refuse("");
  }

  /** Move the focus here, also into a closed `details`. */
  function reveal() {
    element.closest("details")?.setAttribute("open", "");
    input.focus();
  }

  return { element, input, offer, read, fill, refuse, reveal };
}

/** The check of a form field that must not be empty. */
export const needed = (text, flawKey = "field.needed") =>
  text.trim() === "" ? { flaw: t(flawKey) } : { value: text.trim() };

/** Return the check of a form field that may be empty; its value is then undefined. */
export const optional = (check) => (text) => (text.trim() === "" ? {} : check(text));

/** Return the values of form fields by name, or null: then the errors are shown, and the first has the focus. */
export function readFields(fields) {
  const results = Object.entries(fields).map(([name, field]) => ({ name, field, ...field.read() }));
  const wrong = results.find(({ flaw }) => flaw !== undefined);
  wrong?.field.reveal();
  return wrong === undefined ? Object.fromEntries(results.map(({ name, value }) => [name, value])) : null;
}
