// Page with the map and, beside it, the list of points, one point, or the trip planner.

import { h, setChildren, setText, showText } from "../../core/dom.js";
import { joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayUse } from "../../core/identity.js";
import { createMap } from "../../core/map/map.js";
import { isUnusable } from "../../core/point_facts.js";
import {
  keepPoint,
  missingCompaniesText,
  NEAREST,
  onPoints,
  points,
  searchFor,
  showAround,
} from "../../core/point_store.js";
import { groupsWithout, summary } from "../../core/point_summary.js";
import { isLocal } from "../../core/scope.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { addStop, draftStops, onDraft } from "../trips/trip_draft.js";
import { tripView } from "../trips/trip_view.js";
import { filterForm, filters, filtersForNodes, isFiltered, isWanted } from "./filters.js";
import { pointList } from "./point_list.js";
import { pointView } from "./point_view.js";

/** Return `{element, panel, show, end}`. `panel` is what is beside the map. `show(view, id)` selects what is beside the map: `""`, `point` or `trip`. */
export function mapPage() {
  let view = "";
  let selected = null;
  let endPanel = () => {};
  const map = createMap({
    onMove: showAround,
    onPick(point) {
      if (view === "trip") addStop({ point_id: point.id }, now());
      else location.hash = `#/point/${point.id}`;
    },
  });
  const list = pointList();
  const count = h("p", { class: "found", role: "status" });
  const form = filterForm({ onChange: search, onNear: toggleNear, onEnter: openOnly });
  const lacking = h("p", { class: "note lacking", role: "status", hidden: true });
  const content = h("div", {});
  const panel = h("div", { class: "panel" }, lacking, content);
  const element = h("div", { class: "map-page" }, panel, map.element);

  function draw() {
    const all = points.all();
    const wanted = all.filter(isWanted);
    const visible =
      view === "trip"
        ? all
        : wanted.some(({ id }) => id === selected) || selected === null
          ? wanted
          : [...wanted, ...all.filter(({ id }) => id === selected)];
    element.classList.toggle("no-positions", all.length > 0 && all.every(({ location }) => location.lat === null));
    const hasMore = isLocal() && points.hasMore;
    const showsGroups = hasMore && (view === "trip" || !isFiltered()); // groups count all points
    map.show(visible, points.isLoaded, showsGroups ? groupsWithout(all) : []);
    drawRoute();
    showText(lacking, missingCompaniesText());
    if (view !== "") return;
    form.offer(all);
    const isWaiting = !points.isLoaded || points.isSearching();
    list.show(wanted, selected, isWaiting);
    const free = wanted.filter((point) => point.status === "AVAILABLE" && mayUse(point)).length;
    const lacksGroups = showsGroups && summary.missing.length > 0;
    const isIncomplete = lacksGroups || (isLocal() && points.hasFailed);
    const found = joinFacts([
      t("list.found", { n: wanted.length, free }),
      hasMore && t("list.around", { n: NEAREST }),
      isIncomplete && t("list.incomplete"),
    ]);
    setText(count, isWaiting ? t("list.loading") : found);
  }

  /** Have the nodes apply the filters, unless the view offers other points: for a trip, or for one that is out of service. */
  function search() {
    const point = points.get(selected);
    const needsOthers = view === "trip" || (point !== undefined && isUnusable(point));
    searchFor(needsOthers ? {} : filtersForNodes());
    draw();
  }

  function openOnly() {
    const wanted = points.all().filter(isWanted);
    if (wanted.length === 1 && !points.isSearching()) location.hash = `#/point/${wanted[0].id}`;
  }

  function drawRoute() {
    map.route(
      view === "trip"
        ? draftStops()
            .map(({ point_id: id }) => points.get(id))
            .filter((point) => point !== undefined)
        : [],
    );
  }

  function toggleNear() {
    if (filters.near !== null) {
      filters.near = null;
      map.you(null);
      return applyFilters();
    }
    const fallBack = () => {
      filters.near = map.center();
      toast(t("filter.from_middle"));
      applyFilters();
    };
    if (navigator.geolocation === undefined || !isSecureContext) return fallBack();
    navigator.geolocation.getCurrentPosition(
      ({ coords }) => {
        filters.near = { lat: coords.latitude, lon: coords.longitude };
        map.you(filters.near);
        applyFilters();
      },
      fallBack,
      { maximumAge: 60_000, timeout: 8_000 },
    );
    return undefined;
  }

  function applyFilters() {
    form.showState();
    draw();
  }

  const unsubscribes = [onPoints(draw), onDraft(drawRoute)];
  return {
    element,
    panel,
    show(next, id) {
      endPanel();
      view = next;
      selected = id ?? null;
      element.dataset.view = next || "list";
      if (next === "point") endPanel = pointView(setChildren(content), id, { onReady: (point) => map.select(point) });
      else if (next === "trip") endPanel = tripView(setChildren(content));
      else {
        endPanel = () => {};
        setChildren(
          content,
          h("h1", { class: "hidden", tabindex: -1 }, t("list.title")),
          form.element,
          count,
          list.element,
        );
      }
      if (next !== "point") map.select(null);
      keepPoint(selected);
      search();
    },
    end() {
      endPanel();
      for (const end of unsubscribes) end();
    },
  };
}
