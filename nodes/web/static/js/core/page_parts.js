// Pieces that pages with lists and figures share.

import { query as queryText, silentNodeOf } from "./api.js";
import { connection, onConnection } from "./connection.js";
import {
  actionButton,
  buttonRow,
  caption,
  definition,
  elementsOf,
  emptyText,
  h,
  keyed,
  linkButton,
  linkTo,
  setChildren,
  setProp,
  setText,
  softText,
} from "./dom.js";
import { joinWords } from "./format.js";
import { t } from "./i18n.js";
import { backLink, icon, warningNote } from "./icons.js";
import { addStyles } from "./lazy_view.js";
import { explain, missingText, toastError } from "./problems.js";

await addStyles("page_parts.css");

const TYPING_MS = 250;
let sections = 0;

/** Return the address of an operator's page; that of Today is "". */
export const address = (page, id = null, query = {}) =>
  `#/operator${page && `/${page}`}${id === null ? "" : `/${encodeURIComponent(id)}`}${queryText(query)}`;

/** Change values in the address's query, without showing the view anew. Empty ones are removed. */
export function setQuery(values) {
  const [path, text = ""] = location.hash.split(/\?(.*)/);
  history.replaceState(
    history.state,
    "",
    path + queryText({ ...Object.fromEntries(new URLSearchParams(text)), ...values }),
  );
}

/** Return a page's header, and set the document's title. `back`: `[href, label]`. */
export function pageHeader({ title, lead = null, back = null, actions = [] }) {
  document.title = `${title} · Recarga`;
  return h(
    "header",
    { class: "page-header" },
    back && backLink(back[0], back[1]),
    h(
      "div",
      { class: "split" },
      h("div", {}, h("h1", { tabindex: -1 }, title), lead ? softText(lead) : null),
      buttonRow(actions),
    ),
  );
}

/** Return a section with a heading, and `actions` beside that. */
export function section(title, { actions = [] } = {}, ...children) {
  const id = `section-${++sections}`;
  return h(
    "section",
    { "aria-labelledby": id },
    h("div", { class: "split" }, h("h2", { id }, title), buttonRow(actions)),
    children,
  );
}

/** Return a state as a label; `kind`: good, warn, bad, busy or empty. */
export const tag = (text, kind = "") => h("span", { class: `tag ${kind}` }, text);

/** Return a column of a `dataTable`, whose label is the text of `key`. */
export const tableColumn = (key, cell, more) => ({ label: t(key), cell, ...more });

/** Return a cell's content with a second, smaller line. */
export const twoLines = (main, small) =>
  h("span", { class: "two-lines" }, h("span", {}, main), small ? caption(small) : null);

/** Return a list of `[label, value]`; falsy entries are left out. */
export const factList = (facts) =>
  h(
    "dl",
    { class: "fact-list" },
    facts.filter(Boolean).map(([label, value]) => definition(label, value)),
  );

/** Return the grid for `figureTile`s. */
export const tiles = (figures) => h("dl", { class: "tiles" }, elementsOf(figures));

/** Return `{element, show(value, note, trend)}`; `trend`: up, down or undefined. */
export function figureTile(label) {
  const figure = h("dd", { class: "figure" }, "–");
  const below = h("dd", { class: "soft small" });
  function show(value, note = "", trend = undefined) {
    setText(figure, String(value));
    setChildren(below, trend ? icon(trend) : null, note);
    setProp(below, "data-trend", trend);
  }
  return { element: h("div", { class: "card tile" }, h("dt", {}, label), figure, below), show };
}

/**
 * Return `{element, show(items, state)}`: a table whose rows become cards where it is narrow. A column is `{label, cell(item),
 * numeric, wide, hiddenLabel}`; the first one heads its row, and links to `href(item)`. Roles are explicit, because CSS
 * that makes cards removes the implicit ones. `state` is that of a `listReader`: only a whole list is called empty.
 * @param {{label: string, columns: any[], key: Function, href?: Function, empty?: string | Element}} table
 */
export function dataTable({ label, columns, key, href = () => null, empty = "" }) {
  const classOf = ({ numeric, wide }) => joinWords([numeric && "numeric", wide && "whole"]) || null;
  const heads = columns.map((column) =>
    h(
      "th",
      { scope: "col", role: "columnheader", class: classOf(column) },
      column.label || h("span", { class: "hidden" }, column.hiddenLabel ?? t("actions")),
    ),
  );
  const rows = h("tbody", { role: "rowgroup", onclick: follow });
  const table = h(
    "table",
    { role: "table", "aria-label": label, hidden: true },
    h("thead", { role: "rowgroup" }, h("tr", { role: "row" }, heads)),
    rows,
  );
  const loading = emptyText(t("loading"));
  const instead = h("div", { role: "status" }, loading);
  const element = h("div", { class: "card data-table" }, table, instead);
  const nothing = typeof empty === "string" ? emptyText(empty) : empty;
  const newRow = () =>
    h(
      "tr",
      { role: "row" },
      columns.map((column, at) =>
        at === 0
          ? h("th", { scope: "row", role: "rowheader" })
          : h("td", { role: "cell", class: classOf(column), dataset: { label: column.label } }),
      ),
    );

  function fillRow(row, item) {
    const target = href(item) ?? null;
    row.classList.toggle("leads", target !== null);
    columns.forEach((column, at) => {
      const content = column.cell(item);
      const cell = row.children[at];
      if (content instanceof Node && content.parentNode === cell) return; // the caller keeps it up to date
      const fresh = [...h("div", {}, at === 0 && target !== null ? linkTo(target, content) : content).childNodes];
      if (
        fresh.length !== cell.childNodes.length ||
        fresh.some((node, index) => !node.isEqualNode(cell.childNodes[index]))
      )
        setChildren(cell, fresh);
      cell.classList.toggle("blank", cell.textContent === "" && cell.firstElementChild === null);
    });
  }

  function follow({ target }) {
    if (target.closest("a, button, input, select, label, summary") === null && getSelection().isCollapsed)
      target.closest(".leads")?.querySelector("th a").click();
  }

  function show(items, state = "whole") {
    const text = { whole: nothing, loading }[state];
    element.hidden = items.length === 0 && text === undefined;
    table.hidden = items.length === 0;
    instead.hidden = items.length > 0;
    if (instead.firstChild !== text) setChildren(instead, text);
    keyed(rows, items, (item) => String(key(item)), newRow, fillRow);
  }

  return { element, show };
}

/**
 * Return `{element, values, set, offer, field}`: filters whose state is in the address. A filter is `{name, label, type,
 * options, placeholder, initial, isWide}`; `query` has the first values. `onChange(values)` is called after each change.
 */
export function filterBar(filters, query, onChange) {
  const initial = Object.fromEntries(filters.map(({ name, initial: value = "" }) => [name, value]));
  const state = Object.fromEntries(filters.map(({ name }) => [name, query[name] ?? initial[name]]));
  const inputs = {};
  let timer;
  const clear = linkButton(t("filter.reset"), () => {
    set(initial);
    element.querySelector("input, select").focus();
  });
  const element = h("div", { class: "filter-bar", role: "search" }, filters.map(newField), clear);

  function newField({ name, label, type = "text", options, placeholder, isWide = type === "search" }) {
    function oninput() {
      state[name] = inputs[name].value.trim();
      clearTimeout(timer);
      if (options === undefined) timer = setTimeout(() => element.isConnected && publish(), TYPING_MS);
      else publish();
    }
    inputs[name] =
      options === undefined
        ? h("input", { name, type, placeholder, autocomplete: "off", value: state[name], oninput })
        : h("select", { name, onchange: oninput });
    if (options !== undefined) offer(name, options);
    return h("label", { class: isWide ? "grows" : null }, h("span", {}, label), inputs[name]);
  }

  /** Replace a filter's options. Its value stays, even if they lack it: the address may name what isn't loaded yet. */
  function offer(name, pairs) {
    const isOffered = state[name] === "" || pairs.some(([value]) => String(value) === state[name]);
    const all = isOffered ? pairs : [...pairs, [state[name], state[name]]];
    keyed(
      inputs[name],
      all,
      ([value]) => String(value),
      ([value]) => h("option", { value }),
      (option, [, text]) => setText(option, text),
    );
    inputs[name].value = state[name];
  }

  const changed = () => Object.keys(state).filter((name) => state[name] !== initial[name]);

  function publish() {
    clear.hidden = changed().length === 0;
    setQuery(Object.fromEntries(Object.keys(state).map((name) => [name, changed().includes(name) ? state[name] : ""])));
    onChange({ ...state });
  }

  function set(values) {
    for (const [name, value] of Object.entries(values)) inputs[name].value = state[name] = value;
    publish();
  }

  clear.hidden = changed().length === 0;
  return { element, values: () => ({ ...state }), set, offer, field: (name) => inputs[name] };
}

/** Return the button below a list that awaits `load()`. It is hidden at first. */
export const olderButton = (load, label = t("older")) => busyButton(label, load, { class: "older", hidden: true });

/** Return a button that is disabled while it awaits `act()`. `onError` gets what that throws. */
export function busyButton(content, act, props = {}, onError = toastError) {
  const button = actionButton(content, onclick, props);
  async function onclick() {
    button.disabled = true;
    await act().catch(onError);
    button.disabled = false;
  }
  return button;
}

/**
 * Return `{element, missing(nodes), failed(error), clear()}`: a note on what a page lacks. A missing node is
 * `{node, reason}`, or the id of a node that doesn't respond. `nameOf` names a node.
 */
export function statusNote(nameOf = (node) => node) {
  const text = h("p", {});
  const element = warningNote(text, { role: "status", hidden: true });
  function say(words) {
    element.hidden = words === "";
    setText(text, words);
  }
  function missing(nodes = []) {
    const named = nodes.map((entry) => ({ node: nameOf(entry.node ?? entry), reason: entry.reason ?? "no_response" }));
    say(named.length > 0 ? t("missing", { n: named.length, why: missingText(named) }) : "");
  }
  return {
    element,
    missing,
    failed: (error) => (silentNodeOf(error.body) ? missing([error.body.node]) : say(explain(error))),
    clear: () => say(""),
  };
}

/** Call `read` now and after each pause, while the page is visible and connected. Returns a function that ends that. */
export function poll(read, everyMs) {
  let timer;
  let isReading = false;
  let isOver = false;
  let wasAway = false;
  async function run(isFirst = false) {
    if (isReading || isOver) return;
    clearTimeout(timer);
    isReading = true;
    try {
      if (isFirst || !(document.hidden || wasAway)) await read();
    } finally {
      isReading = false;
      if (!isOver) timer = setTimeout(run, everyMs);
    }
  }
  const onVisibility = () => run();
  const unsubscribe = onConnection(() => {
    const isBack = wasAway && connection.state !== "away";
    wasAway = connection.state === "away";
    if (isBack) run();
  });
  document.addEventListener("visibilitychange", onVisibility);
  run(true);
  return () => {
    isOver = true;
    clearTimeout(timer);
    unsubscribe();
    document.removeEventListener("visibilitychange", onVisibility);
  };
}
