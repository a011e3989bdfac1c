// Forms: what the user has entered, the checks of fields, and the errors that checks and nodes have found.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../i18n.js";
import { explain } from "../problems.js";
import { toast } from "../toast.js";
import { caption, labelled, optionsOf } from "./elements.js";
import { useRedraw } from "./hooks.js";

/** @typedef {{value?: any, flaw?: string, exact?: string}} Checked `exact`: see `readRate`. */

/** The state of a form. It is one object for as long as the form is shown, so it is also current after an `await`. */
class Form {
  /** The error of each field that has one, by name. */
  flaws = {};
  /** An error that belongs to no field. */
  error = "";
  /** The fields that are shown, by name: `{check, input, path}`. */
  fields = new Map();
  isClosed = false;

  constructor(prefix, values, redraw) {
    this.prefix = prefix;
    this.values = values;
    this.redraw = redraw;
  }

  /** Change what fields show, and clear their errors. */
  set(changes) {
    Object.assign(this.values, changes);
    for (const name of Object.keys(changes)) delete this.flaws[name];
    this.redraw();
  }

  /** Return the checked values of the fields that are shown, by name; or null, and then their errors are shown. */
  check() {
    const results = [...this.fields].map(([name, { check }]) => ({ name, ...check() }));
    const flawed = results.filter(({ flaw }) => flaw !== undefined);
    this.flaws = Object.fromEntries(flawed.map(({ name, flaw }) => [name, flaw]));
    this.fail("");
    return flawed.length > 0 ? null : Object.fromEntries(results.map(({ name, value }) => [name, value]));
  }

  /** As `check`, and the first field with an error gets the focus. */
  read() {
    return this.check() ?? this.revealFlaw();
  }

  // The following return null, which keeps a dialog open.

  /** Show an error at a field, which gets the focus. */
  refuse(name, flaw) {
    this.flaws[name] = flaw;
    this.redraw();
    return this.revealFlaw();
  }

  /** Show an error that belongs to no field; as a notification if the user has closed the form meanwhile. */
  fail(text) {
    if (this.isClosed && text !== "") toast(text, "bad");
    this.error = text;
    this.redraw();
    return null;
  }

  /** Show a node's refusal. Each of its errors goes to the field with the member's path, or with a part of that path. */
  showRefusal(refusal) {
    const errors = refusal.body?.errors ?? [];
    const unplaced = [];
    this.flaws = {};
    for (const { field, message } of errors) {
      const name = this.nameAt(field);
      if (name === undefined) unplaced.push(field ? `${field}: ${message}` : message);
      else this.flaws[name] ??= message;
    }
    return this.fail(errors.length === 0 ? explain(refusal) : unplaced.join("; "));
  }

  /** As `showRefusal`, and the first field with an error gets the focus. */
  revealRefusal(refusal) {
    return this.showRefusal(refusal) ?? this.revealFlaw();
  }

  /** Move the focus to the first field with an error, also into a closed `details`. */
  revealFlaw() {
    const input = this.fields.get([...this.fields.keys()].find((name) => name in this.flaws))?.input;
    input?.closest("details")?.setAttribute("open", "");
    input?.focus();
    return null;
  }

  nameAt(path) {
    const name = [...this.fields.keys()].find((each) => this.fields.get(each).path === path);
    return name ?? (path.includes(".") ? this.nameAt(path.replace(/\.[^.]*$/, "")) : undefined);
  }
}

/** Return a form. The ids of its inputs begin with `prefix`. `values` are its first inputs by name, which it changes. */
export function useForm(prefix, values = {}) {
  const redraw = useRedraw();
  const [form] = useState(() => new Form(prefix, values, redraw));
  useLayoutEffect(() => () => (form.isClosed = true), []);
  return form;
}

/**
 * Return a form and its drawn fields. `fields` has the props of each `Field`, by the name that the API's errors use. A
 * field may also have its first `value`, `isShown(inputs)`, and a `component` in place of `Field`.
 */
export function useFields(fields) {
  const all = Object.entries(fields);
  const form = useForm("field", Object.fromEntries(all.map(([name, { value }]) => [name, value])));
  function draw([name, { component = Field, isShown = (_) => true, value: _first, ...props }]) {
    return isShown(form.values) && h(component, { form, name, ...props });
  }
  return { form, elements: all.map(draw) };
}

/**
 * Make a component a field of a form, and return the ref for its input. `check()` returns `{value}` or `{flaw}`. `path`
 * names the field in the API's errors.
 */
export function useField(form, name, check, path = name) {
  const input = useRef(null);
  useLayoutEffect(() => {
    form.fields.set(name, { check, path, input: input.current });
    return () => form.fields.delete(name);
  });
  return input;
}

/**
 * A field with its label and its error. `check(input)` returns `{value}` or `{flaw}`. `options`, pairs of value and label,
 * make a select, and `rows` a text area. `onEdit(input)` is called after each change. `look` is a class of the whole
 * field. Other props are the input's.
 */
export function Field({
  form,
  name,
  label,
  check = (value) => ({ value }),
  path,
  options,
  onEdit,
  hint,
  look = "",
  ...props
}) {
  const { id = `${form.prefix}-${name}` } = props;
  const property = props.type === "checkbox" ? "checked" : "value";
  const entered = () => form.values[name] ?? (property === "checked" ? false : (options?.[0]?.[0] ?? ""));
  const ref = useField(form, name, () => check(entered()), path);
  function onInput({ target }) {
    form.set({ [name]: target[property] });
    onEdit?.(target[property]);
  }
  const tagName = options ? "select" : "rows" in props ? "textarea" : "input";
  const described = { "aria-describedby": `${id}-flaw`, "aria-invalid": name in form.flaws || null };
  const inputProps = { id, ref, autocomplete: "off", ...described, [property]: entered(), onInput, ...props };
  const input = h(tagName, inputProps, options && optionsOf(options));
  return h("div", { class: `field ${look}` }, labelled(label, input), flawText(form, name, id), hint && caption(hint));
}

/** Return the error of the field whose input has this id. */
export const flawText = (form, name, id) =>
  h("small", { id: `${id}-flaw`, class: "error", role: "alert" }, form.flaws[name]);

/** The error that belongs to no field. It scrolls into view, because a long form would hide it. */
export function FormError({ form }) {
  const element = useRef(null);
  useLayoutEffect(() => {
    if (form.error !== "") element.current.scrollIntoView({ block: "center" });
  }, [form.error]);
  return h("p", { ref: element, class: "error", role: "alert" }, form.error);
}

/** The check of a field that must not be empty. */
export const needed = (text, flawKey = "field.needed") =>
  text.trim() === "" ? { flaw: t(flawKey) } : { value: text.trim() };

/** Return the check of a field that may be empty; its value is then undefined. */
export const optional = (check) => (text) => (text.trim() === "" ? {} : check(text));
