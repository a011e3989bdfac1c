// Filters for points, and their controls.

import { h } from "preact";
import { missingNodes } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { mayUse } from "../../core/identity.js";
import { approach, camera } from "../../core/map/camera.js";
import { companyOf, searchFor } from "../../core/point_store.js";
import { summary } from "../../core/point_summary.js";
import { CONNECTOR_IDS, connectorTypeName, matches, SEARCH_CHARS_MAX } from "../../core/point_text.js";
import { STATUSES, shown } from "../../core/status.js";
import { redraw } from "../../core/store.js";
import { toast } from "../../core/toast.js";
import {
  actionButton,
  insteadOfDefault,
  labelled,
  linkButton,
  optionsOf,
  searchInput,
} from "../../core/ui/elements.js";
import { icon } from "../../core/ui/icons.js";

const NO_FILTERS = { typed: "", text: "", free: false, status: "", connector: "", node: "", power: "" };

/**
 * The present filters; an empty value does not filter. They last as long as the page, so that other views keep them.
 * `text` is what was `typed`, trimmed. The list is sorted by the distance from `near`; `you` is the user's position.
 */
export const filters = { ...NO_FILTERS, isOpen: false, near: null, you: null };

const NEAR_PIXELS = 3_000;
const POWERS_KW = [7, 11, 22, 50, 100, 150, 350];

/** Whether a point passes the filters. */
export function isWanted(point) {
  const { text, free, status, connector, node, power } = filters;
  return (
    (!free || (point.status === "AVAILABLE" && mayUse(point))) &&
    (status === "" || shown(point.status) === status) &&
    (connector === "" || point.connector === connector) &&
    (node === "" || point.node === node) &&
    (power === "" || point.max_power_w >= Number(power) * 1000) &&
    (text === "" || matches(point, text))
  );
}

/** Return the filters that the nodes can apply, as parameters of `GET /v1/points`. */
export function filtersForNodes() {
  const { text, free, status, connector, node, power } = filters;
  return {
    q: text,
    available: free || status === "AVAILABLE" ? true : "",
    connector,
    node,
    min_power_w: power === "" ? "" : Number(power) * 1000,
  };
}

/** Return whether any filter is set. */
export const isFiltered = () => filters.text !== "" || filters.free || filterCount() > 0;

/** Number of active filters in the panel. */
const filterCount = () => ["status", "connector", "node", "power"].filter((name) => filters[name] !== "").length;

function setFilters(values) {
  Object.assign(filters, values);
  redraw();
}

/** Change filters that the nodes apply, too. */
function search(values) {
  setFilters(values);
  searchFor(filtersForNodes());
}

/** Sort by the distance from the user, or else from the map's centre; or stop that. */
function toggleNear() {
  function takeCenter() {
    setFilters({ near: camera.center });
    toast(t("filter.from_middle"));
  }
  function takePosition({ coords }) {
    const you = { lat: coords.latitude, lon: coords.longitude };
    setFilters({ near: you, you });
    approach(you, NEAR_PIXELS);
  }
  if (filters.near !== null) setFilters({ near: null, you: null });
  else if (navigator.geolocation === undefined || !isSecureContext) takeCenter();
  else navigator.geolocation.getCurrentPosition(takePosition, takeCenter, { maximumAge: 60_000, timeout: 8_000 });
}

/** The controls. The choices are those that the `points` have. `onEnter()` is called for the Enter key in the text field. */
export function FilterForm({ points, onEnter }) {
  const { typed, free, near, isOpen } = filters;
  const text = searchInput(t("filter.text"), {
    id: "search",
    value: typed,
    autocomplete: "off",
    maxlength: SEARCH_CHARS_MAX,
    onInput: ({ target }) => search({ typed: target.value, text: target.value.trim() }),
  });
  const chip = (content, onClick, props) => actionButton(content, onClick, { class: "chip", ...props });
  const more = [icon("filter"), t("filter.more"), h("span", { class: "count" }, filterCount() || null)];
  const chips = [
    chip(t("filter.free"), () => search({ free: !free }), { "aria-pressed": free }),
    chip([icon("near"), t("filter.near")], toggleNear, { "aria-pressed": near !== null }),
    chip(more, () => setFilters({ isOpen: !isOpen }), { "aria-controls": "more-filters", "aria-expanded": isOpen }),
  ];
  return h(
    "form",
    { class: "filters", role: "search", onSubmit: insteadOfDefault(onEnter) },
    h("div", { class: "search" }, icon("search"), text),
    h("div", { class: "chips" }, chips),
    h(MoreFilters, { points }),
  );
}

/** The panel of selects. A present filter stays a choice when its last point is gone. */
function MoreFilters({ points }) {
  const seen = new Set([...points.map(({ connector }) => connector), ...summary.connectors, filters.connector]);
  const connectors = CONNECTOR_IDS.filter((id) => seen.has(id) || summary.missing.length > 0);
  const otherNodes = [...summary.companies.keys(), ...missingNodes(summary)];
  const nodes = new Set([...points.map(({ node }) => node), ...otherNodes, filters.node]);
  nodes.delete("");
  return h(
    "div",
    { id: "more-filters", class: "more", hidden: !filters.isOpen },
    choice("status", STATUSES, (status) => t(`status.${status}`)),
    choice("connector", connectors, connectorTypeName),
    choice("power", POWERS_KW, (kw) => t("filter.least", { kw })),
    choice("node", [...nodes].sort(), companyOf),
    linkButton(t("filter.reset"), () => search(NO_FILTERS)),
  );
}

function choice(name, values, nameOf) {
  const options = optionsOf([["", t("filter.any")], ...values.map((value) => [value, nameOf(value)])]);
  const onInput = ({ target }) => search({ [name]: target.value });
  return labelled(t(`filter.${name}`), h("select", { id: `filter-${name}`, value: filters[name], onInput }, options));
}
