// Entry point: routes the URL's fragment to a view, and starts the stores and the event stream.

import { followBroker } from "./core/broker.js";
import { onConnection } from "./core/connection.js";
import { setChildren } from "./core/dom.js";
import { followEvents, retryNow } from "./core/event_stream.js";
import { loadTexts, t } from "./core/i18n.js";
import { authenticate, identity, isOperator, onIdentity } from "./core/identity.js";
import { lazyView } from "./core/lazy_view.js";
import { stopRequests } from "./core/outbox.js";
import { followPoints, refreshPoints, searchFor } from "./core/point_store.js";
import { followBookings } from "./driver/bookings.js";
import { bookingsView } from "./driver/bookings_view.js";
import { mapPage } from "./driver/points/map_page.js";
import { pageLayout } from "./page_layout.js";
import { followRequests } from "./request_strip.js";

/** Views that a first visit doesn't load: the link that is marked for each, and its module. */
const LAZY_VIEWS = {
  receipt: { link: "mine", load: () => import("./driver/billing/receipt_view.js") },
  charges: { link: "mine", load: () => import("./driver/billing/my_charges_page.js") },
  invite: { link: "", load: () => import("./driver/invite_page.js") },
  operator: { link: "operator", load: () => import("./operator/frame.js") },
};

const app = document.getElementById("app");
let layout = null;
let map = null;
let endView = () => {};
let shownRoute = null; // as text
const scrolled = new Map(); // how far each view was scrolled, by route
history.scrollRestoration = "manual"; // browsers would scroll before the view is drawn

/** Decode a part of the fragment; an invalid one, such as a truncated URL has, becomes empty. */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return "";
  }
}

/**
 * Parse the fragment into a view and its argument: `#/point/server1.centro-01` -> ["point", "server1.centro-01"].
 * @returns {[string, any]}
 */
function route() {
  const [path, search = ""] = location.hash.replace(/^#\/?/, "").split(/\?(.*)/);
  const [view, ...parts] = path.split("/").map(decoded);
  const [id = ""] = parts;
  const query = Object.fromEntries(new URLSearchParams(search));
  if (view === "point" && /^[a-z0-9-]+\.[a-z0-9-]+$/.test(id)) return ["point", id];
  if (view === "mine" || view === "trip") return [view, null];
  if (view === "receipt" && /^[a-z0-9-]+\.[a-z0-9.-]+$/.test(id)) return [view, id];
  if (view === "charges" || view === "invite") return [view, { id: parts.join("/") || null, query }];
  if (view === "operator" && isOperator()) return [view, { parts, query }];
  return ["", null];
}

/** The elements that scroll: the document on phones; on wide screens the page, or the panel beside the map. */
const scrollers = () => [document.scrollingElement, layout.main, map.panel];

/** Scroll to where the user left this view; a point that is opened anew begins at its top. */
function restoreScroll(view) {
  const isNew = history.state === null;
  if (isNew) history.replaceState({}, "");
  const tops = (isNew && view === "point" ? null : scrolled.get(shownRoute)) ?? [0, 0, 0];
  for (const [at, element] of scrollers().entries()) element.scrollTop = tops[at];
}

/** End the present view with its requests, and remember how far it was scrolled. */
function leave() {
  stopRequests();
  endView();
  endView = () => {};
  if (shownRoute !== null)
    scrolled.set(
      shownRoute,
      scrollers().map(({ scrollTop }) => scrollTop),
    );
  shownRoute = null;
}

function show() {
  const [view, id] = route();
  const next = JSON.stringify([view, id]);
  const isSwitch = shownRoute !== null && shownRoute !== next;
  leave();
  shownRoute = next;
  const lazy = LAZY_VIEWS[view];
  layout.setCurrent(view === "point" ? "" : (lazy?.link ?? view));
  document.title = `${view === "point" ? id : t(`nav.${(lazy?.link ?? view) || "map"}`)} · Recarga`; // the point's view knows its name
  const hasMap = ["", "point", "trip"].includes(view);
  if (!hasMap) searchFor({});
  if (hasMap) {
    if (layout.main.firstChild !== map.element) setChildren(layout.main, map.element);
    map.show(view, id);
  } else if (lazy !== undefined) endView = lazyView(setChildren(layout.main), lazy.load, id);
  else endView = bookingsView(setChildren(layout.main));
  if (isSwitch) layout.main.querySelector("h1")?.focus({ preventScroll: true });
  restoreScroll(view);
}

function build() {
  leave();
  map?.end();
  layout?.end();
  layout = pageLayout(app, { onLanguage: build });
  map = mapPage();
  show();
}

await loadTexts("first_visit");
addEventListener("hashchange", show);
build();
followPoints();
followBroker();
followBookings();
followRequests();
onIdentity(() => {
  if (location.hash.startsWith("#/operator") && !isOperator()) location.hash = "#/";
  if (identity.sub === null) return;
  refreshPoints();
  retryNow();
});

let isAuthenticated = false;
async function begin() {
  try {
    await authenticate();
    isAuthenticated = true;
  } catch {
    // no node responds: `onConnection` tries again
  }
}
// An invitation's page signs in by itself, and the sign-in dialog would cover it. So it has a page load of its own.
const isInvitation = route()[0] === "invite";
addEventListener("hashchange", () => (isInvitation || route()[0] === "invite") && location.reload());
if (!isInvitation) {
  onConnection(({ state }) => state === "live" && !isAuthenticated && begin());
  await begin();
  followEvents();
}
