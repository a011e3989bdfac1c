// Page with the map and, beside it, the list of points, one point, or the trip planner.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayUse } from "../../core/identity.js";
import { PointMap } from "../../core/map/map.js";
import { isUnusable } from "../../core/point_facts.js";
import { keepPoint, NEAREST, points, searchFor } from "../../core/point_store.js";
import { groupsWithout, summary } from "../../core/point_summary.js";
import { isLocal } from "../../core/scope.js";
import { redraw } from "../../core/store.js";
import { addStop, draftStops } from "../trips/trip_draft.js";
import { TripPlanner } from "../trips/trip_view.js";
import { FilterForm, filters, filtersForNodes, isFiltered, isWanted } from "./filters.js";
import { MissingCompanies, PointList } from "./point_list.js";
import { PointView } from "./point_view.js";

const openPoint = (point) => location.assign(`#/point/${point.id}`);

/** Whether the network has more points than the page holds. */
const hasMorePoints = () => isLocal() && points.hasMore;

/** The page. `view` selects what is beside the map: `""`, `point` with its `id`, or `trip`. That begins anew with each `visit`. */
export function MapPage({ view, id, visit }) {
  const isTrip = view === "trip";
  const selected = points.get(id);
  const all = points.all();
  // The nodes apply the filters, unless the view offers other points: for a trip, or for one that is out of service.
  useLayoutEffect(() => {
    keepPoint(id);
    const needsOthers = isTrip || (selected !== undefined && isUnusable(selected));
    searchFor(needsOthers ? {} : filtersForNodes());
    redraw(); // the list may now be waiting for the nodes
  }, [visit]);

  const visible = isTrip ? all : all.filter((point) => point.id === id || isWanted(point));
  const showsGroups = hasMorePoints() && (isTrip || !isFiltered()); // groups count all points
  const stops = isTrip ? draftStops().map((stop) => points.get(stop.point_id)) : [];
  const map = h(PointMap, {
    points: visible,
    isComplete: points.isLoaded,
    groups: showsGroups ? groupsWithout(all) : [],
    selected,
    stops: stops.filter(Boolean),
    you: filters.you,
    onPick: isTrip ? (point) => addStop({ point_id: point.id }) : openPoint,
  });

  function panelContent() {
    if (isTrip) return h(TripPlanner);
    return view === "point" ? h(PointView, { id }) : h(PointSearch, { all, found: visible, showsGroups });
  }

  const hasNoPositions = all.length > 0 && all.every(({ location }) => location.lat === null);
  return h(
    "div",
    { class: hasNoPositions ? "map-page no-positions" : "map-page", "data-view": view || "list" },
    h("div", { class: "panel" }, h(MissingCompanies), h("div", { key: visit }, panelContent())),
    map,
  );
}

/** The filters, and the points that they have `found` among `all`. */
function PointSearch({ all, found, showsGroups }) {
  const isWaiting = !points.isLoaded || points.isSearching();
  const free = found.filter((point) => point.status === "AVAILABLE" && mayUse(point)).length;
  const lacksGroups = showsGroups && summary.missing.length > 0;
  const isIncomplete = lacksGroups || (isLocal() && points.hasFailed);
  const count = joinFacts([
    t("list.found", { n: found.length, free }),
    hasMorePoints() && t("list.around", { n: NEAREST }),
    isIncomplete && t("list.incomplete"),
  ]);
  const openOnlyPoint = () => found.length === 1 && !points.isSearching() && openPoint(found[0]);
  return [
    h("h1", { class: "hidden", tabindex: -1 }, t("list.title")),
    h(FilterForm, { points: all, onEnter: openOnlyPoint }),
    h("p", { class: "found", role: "status" }, isWaiting ? t("list.loading") : count),
    h(PointList, { points: found, isWaiting }),
  ];
}
