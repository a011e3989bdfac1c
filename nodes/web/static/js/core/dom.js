// Creates and updates DOM elements. Text is never parsed as HTML; the Content Security Policy forbids it as well.

const SVG = "http://www.w3.org/2000/svg";

/** Create an element. `props` are attributes; those that begin with `on` are event listeners. See `setProp`. */
export function h(tag, props = {}, ...children) {
  return setChildren(setProps(document.createElement(tag), props), children);
}

/** Create an SVG element. */
export function s(tag, props = {}, ...children) {
  return setChildren(setProps(document.createElementNS(SVG, tag), props), children);
}

/** Set an attribute, property or event listener; null, undefined and false remove the attribute. */
export function setProp(element, name, value) {
  if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
  else if (name === "dataset") Object.assign(element.dataset, value);
  else if (name === "value" || name === "checked" || name === "disabled" || name === "hidden") element[name] = value;
  else if (value === null || value === undefined || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? "" : String(value));
}

/** Set an element's text if it differs: screen readers announce every change of a live region. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Set an element's text, and hide the element without one. */
export function showText(element, text) {
  element.hidden = !text;
  setText(element, text || "");
}

/** Set a link's address and text. */
export function setLink(link, href, text) {
  setProp(link, "href", href);
  setText(link, text);
}

/** Whether an element has to be drawn again: `look` stands for all that it shows, and is remembered. */
export function needsRedraw(element, look) {
  const before = element.dataset.look;
  element.dataset.look = look;
  return before !== look;
}

/** Set several of an element's props. */
export function setProps(element, props) {
  for (const [name, value] of Object.entries(props)) setProp(element, name, value);
  return element;
}

/** Replace the options of a select by pairs of value and label. */
export const setOptions = (select, pairs) =>
  setChildren(
    select,
    pairs.map(([value, label]) => h("option", { value }, label)),
  );

/** Replace an element's children. */
export function setChildren(element, ...children) {
  element.replaceChildren(
    ...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false),
  );
  return element;
}

/**
 * Update the children of `parent` to one element per item, in order. Elements are reused by key and keep their focus.
 */
export function keyed(parent, items, keyOf, make, update) {
  const known = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  let at = parent.firstElementChild;
  for (const item of items) {
    const key = keyOf(item);
    let child = known.get(key);
    if (child === undefined) {
      child = make(item);
      child.dataset.key = key;
    } else known.delete(key);
    update(child, item);
    if (child === at) at = at.nextElementSibling;
    else parent.insertBefore(child, at);
  }
  for (const child of known.values()) child.remove();
}

/** Return the URL of a file in the folder `static`. Not by `import.meta.url`, which changes when modules are joined. */
export const staticUrl = (path) =>
  new URL(path, /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]")).href);

/** Return a setting that the server has written into the page, or undefined. */
export const pageSetting = (name) => document.querySelector(`meta[name="recarga-${name}"]`)?.getAttribute("content");

// Elements that many views have

export const softText = (...children) => h("p", { class: "soft" }, children);
export const smallText = (...children) => h("p", { class: "soft small" }, children);
export const emptyText = (...children) => h("p", { class: "empty" }, children);
export const caption = (...children) => h("small", { class: "soft" }, children);
export const stack = (...children) => h("div", { class: "stack" }, children);
export const cardBody = (...children) => h("div", { class: "body" }, children);
export const buttonRow = (...children) => h("div", { class: "buttons" }, children);
export const linkTo = (href, text) => h("a", { href }, text);
export const labelled = (label, input) => h("label", {}, h("span", {}, label), input);
export const disclosure = (summary, ...children) => h("details", {}, h("summary", {}, summary), children);
export const definition = (term, ...children) => h("div", {}, h("dt", {}, term), h("dd", {}, children));
export const searchInput = (label, props) =>
  h("input", { type: "search", placeholder: label, "aria-label": label, ...props });

// Screen readers announce what appears in these three.
export const statusText = (...children) => h("p", { class: "soft small", role: "status" }, children);
export const errorText = (...children) => h("p", { class: "error", role: "alert" }, children);
export const outcomeArea = () => h("div", { class: "outcome", "aria-live": "polite" });

// These three don't submit their form.
export const actionButton = (content, onclick, props) => h("button", { type: "button", onclick, ...props }, content);
export const primaryButton = (content, onclick, props) =>
  actionButton(content, onclick, { class: "primary", ...props });
export const linkButton = (content, onclick, props) => actionButton(content, onclick, { class: "link", ...props });

/** Return the `element` of each part in a list or an object, such as the fields of a form. */
export const elementsOf = (parts) => Object.values(parts).map(({ element }) => element);

/** Return an event listener that calls `act` in place of what the browser would do. */
export const insteadOfDefault = (act) => (event) => {
  event.preventDefault();
  act();
};

/** Let the browser save a blob as a file. */
export function saveFile(blob, name) {
  const link = h("a", { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
