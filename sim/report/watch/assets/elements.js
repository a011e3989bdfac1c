// Creates and updates the elements of a run's view. The view is written into every report, so it uses no library for that.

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
  else if (name === "value" || name === "checked" || name === "disabled" || name === "hidden") element[name] = value;
  else if (value === null || value === undefined || value === false) element.removeAttribute(name);
  else element.setAttribute(name, value === true ? "" : String(value));
}

/** Set an element's text if it differs: screen readers announce every change of a live region. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Whether an element has to be drawn again: `look` stands for all that it shows, and is remembered. */
export function needsRedraw(element, look) {
  const before = element.dataset.look;
  element.dataset.look = look;
  return before !== look;
}

/** Set several of an element's props. */
function setProps(element, props) {
  for (const [name, value] of Object.entries(props)) setProp(element, name, value);
  return element;
}

/** Replace an element's children. */
export function setChildren(element, ...children) {
  element.replaceChildren(
    ...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false),
  );
  return element;
}
