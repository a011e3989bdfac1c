// Navigation around the operator's pages. Each page is a module that is loaded when it is first opened.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { address } from "../core/address.js";
import { t } from "../core/i18n.js";
import { addStyles } from "../core/page.js";
import { points, refreshPoints } from "../core/point_store.js";
import { icon } from "../core/ui/icons.js";
import { LazyView, loadingView } from "../core/ui/lazy_view.js";
import { useAlerts } from "./alerts/alerts.js";
import { useNodes } from "./parts/nodes.js";

// No page opens before the points are read, because a dialog offers the points that are known when it opens.
await Promise.all([addStyles("operator.css"), points.isLoaded || refreshPoints()]);

/** The pages in the order of the navigation, by their part of the address. A module exports `View({id, query})`. */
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

const titleOf = (page) => t(`page.${page || "today"}`);

/** The page that `parts` of the address name, or else the first, with the navigation. */
export function View({ parts: [wanted = "", id], query, visit }) {
  const page = PAGES.has(wanted) ? wanted : "";
  const nodes = useNodes();
  const props = { key: visit, load: PAGES.get(page).load, id: (page === wanted && id) || null, query };
  // Without the nodes, a page's first request would add up all companies.
  const content = nodes.state === "loading" ? loadingView() : h(LazyView, props);
  return h(
    "div",
    { class: "operator-frame" },
    h(Navigation, { page, visit }),
    h("div", { class: "page wide" }, content),
  );
}

function Navigation({ page, visit }) {
  const current = useRef(null);
  const alertCount = useAlerts().data?.items.length ?? 0;
  useLayoutEffect(() => {
    const { offsetLeft, offsetWidth, parentElement: bar } = current.current;
    bar.scrollLeft = offsetLeft - (bar.clientWidth - offsetWidth) / 2;
    document.title = `${titleOf(page)} · Recarga`; // the page's header may know a better one
  }, [visit]);
  const badgeProps = { class: "count", role: "img", "aria-label": t("page.alerts", { n: alertCount }) };
  function link([name, { symbol }]) {
    const marked = name === page && { ref: current, "aria-current": "page" };
    const badge = name === "" && alertCount > 0 && h("span", badgeProps, alertCount);
    return h("a", { href: address(name), ...marked }, icon(symbol), titleOf(name), badge);
  }
  return h("nav", { class: "operator-nav", "aria-label": t("page.all") }, [...PAGES].map(link));
}
