// Form field with a label and an error message.

import { h, setChildren, setProp, setText } from "./dom.js";

/**
 * Return `{element, input, offer, read, fill, refuse, reveal}`. `check(text)` returns `{value}` or `{flaw}`, an error text;
 * `read()` returns the same for the present input and shows the error. `options`: pairs of value and label for a
 * select; `rows` makes a text area.
 */
export function formField({ id, label, check = (value) => ({ value }), options, ...props }) {
  const flawText = h("small", { id: `${id}-flaw`, class: "error", role: "alert" });
  const input = h(options !== undefined ? "select" : "rows" in props ? "textarea" : "input", { id, "aria-describedby": flawText.id, autocomplete: "off", ...props });
  if (options !== undefined) offer(options);
  input.addEventListener("input", () => refuse(""));
  const element = h("div", { class: "field" }, h("label", {}, h("span", {}, label), input), flawText);

  function offer(pairs) {
    setChildren(input, pairs.map(([value, text]) => h("option", { value }, text)));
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
