// Navigation around the operator's pages. Each page is a module that is loaded when it is first opened.

import { h, setChildren, setProp, setText } from "../core/dom.js";
import { endAll } from "../core/emitter.js";
import { t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { addStyles, lazyView } from "../core/lazy_view.js";
import { address } from "../core/page_parts.js";
import { followAlerts } from "./alerts/alerts.js";

await addStyles("operator.css");

/** The pages in the order of the navigation, by their part of the address. A module exports `view(root, {id, query})`. */
const PAGES = new Map([
  ["", { symbol: "chart", load: async () => (await import("./today_page.js")).view }],
  ["charges", { symbol: "list", load: async () => (await import("./billing/charges_page.js")).view }],
  ["points", { symbol: "pin", load: async () => (await import("./points/points_page.js")).view }],
  ["stations", { symbol: "plug", load: async () => (await import("./stations/stations_page.js")).view }],
  ["drivers", { symbol: "person", load: async () => (await import("./drivers/drivers_page.js")).view }],
  ["cards", { symbol: "card", load: async () => (await import("./drivers/cards_page.js")).view }],
  ["tariffs", { symbol: "tag", load: async () => (await import("./tariffs/tariffs_page.js")).view }],
  ["servers", { symbol: "server", load: async () => (await import("./servers_page.js")).view }],
]);

let openAlerts = 0; // as last read, so that the count stays while pages change

const titleOf = (page) => t(`page.${page || "today"}`);

/** Show the page that `parts` of the address name, or else the first. Returns a function that ends it. */
export function view(place, { parts: [wanted = "", id], query }) {
  const page = PAGES.has(wanted) ? wanted : "";
  const links = [...PAGES].map(([name, { symbol }]) =>
    h("a", { href: address(name), "aria-current": name === page ? "page" : null }, icon(symbol), titleOf(name)),
  );
  const count = links[0].appendChild(h("span", { class: "count", role: "img" }));
  const nav = h("nav", { class: "operator-nav", "aria-label": t("page.all") }, links);
  const root = h("div", { class: "page wide" });
  setChildren(place, h("div", { class: "operator-frame" }, nav, root));
  const current = nav.querySelector("[aria-current]");
  nav.scrollLeft = current.offsetLeft - (nav.clientWidth - current.offsetWidth) / 2;
  document.title = `${titleOf(page)} · Recarga`;

  function showCount(n) {
    openAlerts = n;
    count.hidden = n === 0;
    setText(count, String(n));
    setProp(count, "aria-label", t("page.alerts", { n }));
  }

  showCount(openAlerts);
  return endAll([
    lazyView(root, PAGES.get(page).load, { id: (page === wanted && id) || null, query }),
    followAlerts(({ length }) => showCount(length)),
  ]);
}
