// Filters of a list, whose values are in the address.

import "./page_parts.js";
import { h } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { setQuery } from "../address.js";
import { t } from "../i18n.js";
import { linkButton, optionsOf } from "./elements.js";

const TYPING_MS = 250;

const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value, name)]));

/**
 * Return `{values, typed, set, reset, isChanged}` of the filters that `defaults` names; `query` has their first values.
 * `typed` is what the inputs show. `values` follow when the user stops typing. `set(changes)` changes both at once.
 */
export function useFilters(query, defaults) {
  const [typed, setTyped] = useState(() => mapValues(defaults, (value, name) => query[name] ?? value));
  const [values, setValues] = useState(typed);

  function apply(inputs) {
    const trimmed = mapValues(inputs, (value) => value.trim());
    setValues(trimmed);
    setQuery(mapValues(trimmed, (value, name) => (value === defaults[name] ? "" : value)));
  }

  function set(changes) {
    setTyped({ ...typed, ...changes });
    apply({ ...typed, ...changes });
  }

  useLayoutEffect(() => {
    const isApplied = Object.keys(typed).every((name) => typed[name].trim() === values[name]);
    const timer = !isApplied && setTimeout(() => apply(typed), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);

  return {
    values,
    typed,
    set,
    type: (name, text) => setTyped({ ...typed, [name]: text }),
    reset: () => set(defaults),
    isChanged: Object.keys(defaults).some((name) => values[name] !== defaults[name]),
  };
}

/** Return the bar with these fields of `useFilters`, and a button that resets them. `look` is a class. */
export function filterBar(filters, fields, look = "") {
  function reset({ target }) {
    filters.reset();
    target.closest(".filter-bar").querySelector("input, select").focus();
  }
  const resetButton = filters.isChanged && linkButton(t("filter.reset"), reset);
  return h("div", { class: `filter-bar ${look}`, role: "search" }, fields, resetButton);
}

/** Return a filter that is typed; `props` are the input's. A search fills the bar's free room. */
export function textFilter(filters, name, label, props = {}) {
  const onInput = ({ target }) => filters.type(name, target.value);
  const input = h("input", { name, type: "text", autocomplete: "off", value: filters.typed[name], onInput, ...props });
  return h("label", { class: props.type === "search" ? "grows" : null }, h("span", {}, label), input);
}

/** Return a filter with pairs of value and label. A value that they lack is offered too: it may not be loaded yet. */
export function selectFilter(filters, name, label, pairs, look = null) {
  const value = filters.typed[name];
  const isOffered = value === "" || pairs.some(([offered]) => String(offered) === value);
  const options = optionsOf(isOffered ? pairs : [...pairs, [value, value]]);
  const onChange = ({ target }) => filters.set({ [name]: target.value });
  return h("label", { class: look }, h("span", {}, label), h("select", { name, value, onChange }, options));
}
