// Navigation around the operator's pages. Each page is a module that is loaded when it is first opened.

import { h, setChildren, setProp, setText } from "../core/dom.js";
import { endAll } from "../core/emitter.js";
import { t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { addStyles, lazyView } from "../core/lazy_view.js";
import { address } from "../core/page_parts.js";
import { points, refreshPoints } from "../core/point_store.js";
import { followAlerts } from "./alerts/alerts.js";

// No page opens before the points are read, because a dialog offers the points that are known when it opens.
await Promise.all([addStyles("operator.css"), points.isLoaded || refreshPoints()]);

/** The pages in the order of the navigation, by their part of the address. A module exports `view(root, {id, query})`. */
const PAGES = new Map([
  ["", { symbol: "chart", load: () => import("./today_page.js") }],
  ["charges", { symbol: "list", load: () => import("./billing/charges_page.js") }],
  ["reservations", { symbol: "clock", load: () => import("./sites/site_day_page.js") }],
  ["points", { symbol: "pin", load: () => import("./points/points_page.js") }],
  ["stations", { symbol: "plug", load: () => import("./stations/stations_page.js") }],
  ["drivers", { symbol: "person", load: () => import("./drivers/drivers_page.js") }],
  ["cards", { symbol: "card", load: () => import("./drivers/cards_page.js") }],
  ["tariffs", { symbol: "tag", load: () => import("./tariffs/tariffs_page.js") }],
  ["partners", { symbol: "link", load: () => import("./partners/partners_page.js") }],
  ["servers", { symbol: "server", load: () => import("./servers_page.js") }],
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
