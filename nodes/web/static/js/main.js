// Entry point: draws the view of the address, and starts what keeps the store up to date.

import { h, render } from "preact";
import { followBroker, onBroker } from "./core/broker.js";
import { onConnection } from "./core/connection.js";
import { followEvents, retryNow } from "./core/event_stream.js";
import { language, loadTexts, t } from "./core/i18n.js";
import { authenticate, identity, isOperator, onIdentity } from "./core/identity.js";
import { onOutbox, stopRequests } from "./core/outbox.js";
import { followPoints, onPoints, refreshPoints, searchFor } from "./core/point_store.js";
import { followResponses } from "./core/responses.js";
import { onRedraw, redraw } from "./core/store.js";
import { keepFocus } from "./core/ui/focus.js";
import { focusHeading, LazyView } from "./core/ui/lazy_view.js";
import { followBookings } from "./driver/bookings.js";
import { BookingsPage } from "./driver/bookings_view.js";
import { MapPage } from "./driver/points/map_page.js";
import { PageLayout } from "./page_layout.js";
import { followRequests } from "./request_strip.js";
import { readRoute } from "./route.js";

const MAP_VIEWS = ["", "point", "trip"];
/** The views that a first visit doesn't load. */
const LAZY_VIEWS = {
  receipt: () => import("./driver/billing/receipt_view.js"),
  charges: () => import("./driver/billing/my_charges_page.js"),
  invite: () => import("./driver/invite_page.js"),
  operator: () => import("./operator/frame.js"),
};
/** The link of the navigation that is marked for a view, unless the view has its own. */
const MARKED_LINKS = { point: "", invite: "", receipt: "mine", charges: "mine" };

const app = document.getElementById("app");
const scrolled = new Map(); // how far each route's view was scrolled
let route = readRoute();
let visit = 0; // counts the changes of the address; a view that has it as its key begins anew with each
history.scrollRestoration = "manual"; // browsers would scroll before the view is drawn

const markedLink = () => MARKED_LINKS[route.view] ?? route.view;

function MainView() {
  const { view, ...props } = route;
  if (MAP_VIEWS.includes(view)) return h(MapPage, { view, visit, ...props });
  if (view === "mine") return h(BookingsPage, { key: visit });
  const key = view === "operator" ? view : visit; // the operator's navigation stays while its pages change
  return h(LazyView, { key, load: LAZY_VIEWS[view], visit, ...props });
}

function draw() {
  render(h(PageLayout, { view: route.view, markedLink: markedLink() }, h(MainView, { key: language() })), app);
}

/** The elements that scroll: the document on phones; on wide screens the page, or the panel beside the map. */
const scrollers = () => [document.scrollingElement, ...document.querySelectorAll("main, .panel")];

/** Scroll to where the user left this view; a point that is opened anew begins at its top. */
function restoreScroll() {
  const isNew = history.state === null;
  if (isNew) history.replaceState({}, "");
  const tops = isNew && route.view === "point" ? null : scrolled.get(JSON.stringify(route));
  for (const [at, element] of scrollers().entries()) element.scrollTop = tops?.[at] ?? 0;
}

function showRoute() {
  const title = route.view === "point" ? route.id : t(`nav.${markedLink() || "map"}`); // a view may know a better one
  document.title = `${title} · Recarga`;
  if (!MAP_VIEWS.includes(route.view)) searchFor({});
  draw();
  restoreScroll();
}

/** End the present view with its requests, and show the view of the new address. */
function followAddress() {
  const left = JSON.stringify(route);
  stopRequests();
  scrolled.set(
    left,
    scrollers().map(({ scrollTop }) => scrollTop),
  );
  route = readRoute();
  visit += 1;
  showRoute();
  if (left !== JSON.stringify(route)) focusHeading();
}

await loadTexts("first_visit");
addEventListener("hashchange", followAddress);
keepFocus(app);
onRedraw(draw);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
for (const onChange of [onPoints, onOutbox, onIdentity, onConnection, onBroker]) onChange(redraw);
followResponses();
showRoute();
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
const isInvitation = readRoute().view === "invite";
addEventListener("hashchange", () => (isInvitation || readRoute().view === "invite") && location.reload());
if (!isInvitation) {
  onConnection(({ state }) => state === "live" && !isAuthenticated && begin());
  await begin();
  followEvents();
}
