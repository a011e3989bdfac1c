// Icons: paths on a 24 by 24 grid.

import { h } from "preact";
import { actionButton } from "./elements.js";

const PATHS = {
  map: "M9 4 3 6.500v13.500l6-2.500 6 2.500 6-2.500V4l-6 2.500L9 4zm0 0v13.500m6-11V20",
  bolt: "M13 3 5 13.500h5.500L10 21l8.500-11H13z",
  trip: "M6 19a2 2 0 1 0 0-4 2 2 0 0 0 0 4zm12-10a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM8 17h7a3 3 0 0 0 0-6H9a3 3 0 0 1 0-6h7",
  operator: "M4 6h10m4 0h2M4 12h4m4 0h8M4 18h10m4 0h2M16 4v4M10 10v4M16 16v4",
  search: "M11 18a7 7 0 1 0 0-14 7 7 0 0 0 0 14zm5-2 4.500 4.500",
  near: "M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zm0-6v4m0 12v4M2 12h4m12 0h4",
  sun: "M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM12 2v2m0 16v2M2 12h2m16 0h2M5 5l1.500 1.500m11 11L19 19M5 19l1.500-1.500m11-11L19 5",
  moon: "M20 14.500A8.500 8.500 0 0 1 9.500 4 8.500 8.500 0 1 0 20 14.500z",
  plus: "M12 5v14M5 12h14",
  minus: "M5 12h14",
  fit: "M4 9V4h5m6 0h5v5m0 6v5h-5m-6 0H4v-5",
  close: "m6 6 12 12M18 6 6 18",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5m4-5v5",
  back: "M19 12H5m6-6-6 6 6 6",
  forward: "M5 12h14m-6-6 6 6-6 6",
  up: "m6 15 6-6 6 6",
  down: "m6 9 6 6 6-6",
  check: "m5 12.500 4.500 4.500L19 7.500",
  warn: "M12 4 2.500 20h19L12 4zm0 6v5m0 2.500v.500",
  clock: "M12 21a9 9 0 1 0 0-18 9 9 0 0 0 0 18zm0-14v5l3.500 2",
  person: "M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8zm-7.500 8.500c.800-4 3.800-5.500 7.500-5.500s6.700 1.500 7.500 5.500",
  filter: "M4 6h16M7 12h10m-7 6h4",
  next: "m9 6 6 6-6 6",
  plug: "M9 3v5m6-5v5M6 8h12v3a6 6 0 0 1-12 0V8zm6 9v4",
  pin: "M12 21s7-6.300 7-11.500A7 7 0 0 0 5 9.500C5 14.700 12 21 12 21zm0-9a2.500 2.500 0 1 0 0-5 2.500 2.500 0 0 0 0 5z",
  card: "M3 6h18v12H3zm0 4h18M7 14.500h3",
  download: "M12 4v11m-4.500-4.500L12 15l4.500-4.500M5 20h14",
  chart: "M5 20v-7m7 7V4m7 16V9",
  list: "M9 6h11M9 12h11M9 18h11M4 6h1m-1 6h1m-1 6h1",
  server: "M4 4h16v7H4zm0 9h16v7H4zm4-5.500h.500M8 16.500h.500",
  tag: "M4 4h8l8.500 8.500-8 8L4 12zm4.500 4.500h.100",
  edit: "m4 20 1-4.500L16.500 4 20 7.500 8.500 19zM14 6.500l3.500 3.500",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  link: "m10 14 4-4m-3-3 1.500-1.500a4.200 4.200 0 0 1 6 6L17 13m-4 4-1.500 1.500a4.200 4.200 0 0 1-6-6L7 11",
  stop: "M6 6h12v12H6z",
  directions: "M20 4 4 11l7 2 2 7z",
  sign_out: "M14 4h5v16h-5M4 12h11m-4-4 4 4-4 4",
};

/** Return an icon, hidden from screen readers: the button or the text beside it has the name. */
export function icon(name) {
  return h(
    "svg",
    { viewBox: "0 0 24 24", class: "icon", "aria-hidden": "true", focusable: "false" },
    h("path", { d: PATHS[name] }),
  );
}

/** Return a box with the warning sign. */
export const warningNote = (content, props) => h("div", { ...props, class: "note bad" }, icon("warn"), content);

/** Return a small button that shows only an icon. */
export const iconButton = (name, label, onclick, props) =>
  actionButton(icon(name), onclick, { class: "small", title: label, "aria-label": label, ...props });

/** Return what stands in place of an empty list. */
export const emptyState = (symbol, text, ...actions) =>
  h("div", { class: "empty" }, icon(symbol), h("p", {}, text), actions);

/** Return the link to the page above. */
export const backLink = (href, label) => h("a", { class: "back", href }, icon("back"), label);

/** Return a bar above the page; `look` is a class. Without `content` it is hidden. */
export const noticeBar = (look, symbol, content, ...buttons) =>
  h("div", { class: `notice ${look}`, hidden: !content, role: "alert" }, icon(symbol), h("p", {}, content), buttons);
