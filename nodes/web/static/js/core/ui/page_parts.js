// Pieces that pages with lists and figures share.

import { h } from "preact";
import { useId, useLayoutEffect, useState } from "preact/hooks";
import { silenceOf, silentNodeOf } from "../api.js";
import { t } from "../i18n.js";
import { addStyles } from "../page.js";
import { explain, missingText, toastError } from "../problems.js";
import { actionButton, buttonRow, caption, definition, softText } from "./elements.js";
import { backLink, icon, warningNote } from "./icons.js";

await addStyles("page_parts.css");

/** A page's header, whose title is also the document's. `back`: `[href, label]`. */
export function PageHeader({ title, lead, back, actions }) {
  useLayoutEffect(() => {
    document.title = `${title} · Recarga`;
  }, [title]);
  const heading = h("div", {}, h("h1", { tabindex: -1 }, title), lead && softText(lead));
  return h(
    "header",
    { class: "page-header" },
    back && backLink(back[0], back[1]),
    h("div", { class: "split" }, heading, buttonRow(actions)),
  );
}

/** A section with a heading, and `actions` beside that. */
export function Section({ title, actions, children }) {
  const id = useId();
  const heading = h("div", { class: "split" }, h("h2", { id }, title), buttonRow(actions));
  return h("section", { "aria-labelledby": id }, heading, children);
}

/** Return a state as a label; `kind`: good, warn, bad, busy or empty. */
export const tag = (text, kind = "") => h("span", { class: `tag ${kind}` }, text);

/** Return a cell's content with a second, smaller line. */
export const twoLines = (main, small) =>
  h("span", { class: "two-lines" }, h("span", {}, main), small ? caption(small) : null);

/** Return a list of `[label, value]`; falsy entries are left out. */
export const factList = (facts) =>
  h(
    "dl",
    { class: "fact-list" },
    facts.map((fact) => (fact ? definition(fact[0], fact[1]) : null)),
  );

/** Return the grid for `figureTile`s. */
export const tiles = (...figures) => h("dl", { class: "tiles" }, figures);

/** Return a figure with its label and a note; `trend`: up, down or undefined. */
export const figureTile = (label, value = "–", note = "", trend = undefined) =>
  h(
    "div",
    { class: "card tile" },
    h("dt", {}, label),
    h("dd", { class: "figure" }, value),
    h("dd", { class: "soft small", "data-trend": trend }, trend && icon(trend), note),
  );

/** Return a button that is disabled while it awaits `act()`. The prop `onError` gets what that throws. */
export const busyButton = (content, act, props) => h(BusyButton, { act, ...props }, content);

function BusyButton({ act, onError = toastError, disabled, children, ...props }) {
  const [isBusy, setBusy] = useState(false);
  async function press() {
    setBusy(true);
    await act().catch(onError);
    setBusy(false);
  }
  return actionButton(children, press, { ...props, disabled: disabled || isBusy });
}

/** Return the button below a list of `usePages` that has more pages. */
export const olderButton = (list, label = t("older")) =>
  list.hasMore && busyButton(label, list.readMore, { class: "older" });

/**
 * Return the note on what a page lacks: the first error of these results of `useRead`, or else the nodes that their data
 * names as `missing`. Such a node is its id, or `{node, reason}`. `nameOf` names a node.
 */
export function statusNote(readings, nameOf = (node) => node) {
  const all = [readings].flat();
  const error = all.find((reading) => reading.error)?.error;
  const silentNode = silentNodeOf(error?.body);
  const missing = silentNode ? [error.body] : all.flatMap(({ data }) => data?.missing ?? []);
  const text = error && !silentNode ? explain(error) : lackText(missing, nameOf);
  return warningNote(h("p", {}, text), { role: "status", hidden: text === "" });
}

function lackText(missing, nameOf) {
  const reasons = new Map(missing.map((entry) => [nameOf(entry.node ?? entry), entry.reason ?? silenceOf(entry)]));
  const named = [...reasons].map(([node, reason]) => ({ node, reason }));
  return named.length > 0 ? t("missing", { n: named.length, why: missingText(named) }) : "";
}
