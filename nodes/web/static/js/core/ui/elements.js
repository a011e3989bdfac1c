// Elements that many views have. Text is never parsed as HTML; the Content Security Policy forbids it as well.

import { h } from "preact";

export const softText = (...children) => h("p", { class: "soft" }, children);
export const smallText = (...children) => h("p", { class: "soft small" }, children);
export const emptyText = (...children) => h("p", { class: "empty" }, children);
export const caption = (...children) => h("small", { class: "soft" }, children);
export const stack = (...children) => h("div", { class: "stack" }, children);
export const cardBody = (...children) => h("div", { class: "body" }, children);
export const card = (...children) => h("div", { class: "card" }, cardBody(children));
export const buttonRow = (...children) => h("div", { class: "buttons" }, children);
export const linkTo = (href, text) => h("a", { href }, text);
export const buttonLink = (href, content, look = "") => h("a", { class: `button ${look}`, href }, content);
export const labelled = (label, input) => h("label", {}, h("span", {}, label), input);
export const disclosure = (summary, ...children) => h("details", {}, h("summary", {}, summary), children);
export const definition = (term, ...children) => h("div", {}, h("dt", {}, term), h("dd", {}, children));
export const searchInput = (label, props) =>
  h("input", { type: "search", placeholder: label, "aria-label": label, ...props });

/** Return the options of a select, from pairs of value and label. */
export const optionsOf = (pairs) => pairs.map(([value, label]) => h("option", { key: value, value }, label));

// Screen readers announce what appears in these three, so a view draws them also while they are empty.
export const statusText = (...children) => h("p", { class: "soft small", role: "status" }, children);
export const errorText = (...children) => h("p", { class: "error", role: "alert" }, children);
export const outcomeArea = (...children) => h("div", { class: "outcome", "aria-live": "polite" }, children);

// These three don't submit their form.
export const actionButton = (content, onClick, props) => h("button", { type: "button", onClick, ...props }, content);
export const primaryButton = (content, onClick, props) =>
  actionButton(content, onClick, { class: "primary", ...props });
export const linkButton = (content, onClick, props) => actionButton(content, onClick, { class: "link", ...props });

/** Return an event listener that calls `act` in place of what the browser would do. */
export const insteadOfDefault = (act) => (event) => {
  event.preventDefault();
  act();
};
