// Dialog for choosing a point by name.

import { h } from "preact";
import { useState } from "preact/hooks";
import { joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayUse } from "../../core/identity.js";
import { keepPoint, points, searchFor } from "../../core/point_store.js";
import { matches, SEARCH_CHARS_MAX } from "../../core/point_text.js";
import { isOutOfService } from "../../core/status.js";
import { BareDialog, closingButton, openDialog, useDialog } from "../../core/ui/dialog.js";
import { searchInput } from "../../core/ui/elements.js";
import { icon } from "../../core/ui/icons.js";
import { MissingCompanies, PointSummary, usableFirst } from "../points/point_list.js";

const MOST = 40;

/** Resolves to the id of the chosen point, or to null. */
export async function pickPoint() {
  const id = await openDialog(PointPicker);
  keepPoint(id);
  if (location.hash.startsWith("#/trip")) searchFor({}); // another view has set its own search
  return id;
}

const mayPick = (point) => mayUse(point) && !isOutOfService(point.status);

function PointPicker() {
  const { close } = useDialog();
  const [typed, setTyped] = useState("");
  const found = points
    .all()
    .filter((point) => matches(point, typed.trim()))
    .sort(usableFirst);

  function onInput({ target }) {
    searchFor({ q: target.value.trim() });
    setTyped(target.value);
  }

  function onSearchKey(event) {
    if (event.key !== "Enter") return moveFocus(event);
    event.preventDefault(); // else it would press the button that has the focus once the dialog is closed
    if (found.length === 1 && !points.isSearching() && mayPick(found[0])) close(found[0].id);
  }

  const search = searchInput(t("filter.text"), {
    maxlength: SEARCH_CHARS_MAX,
    autofocus: true,
    value: typed,
    onInput,
    onKeyDown: onSearchKey,
  });
  const closeButton = closingButton(icon("close"), null, { class: "small", "aria-label": t("close") });
  return h(
    BareDialog,
    { titleId: "picker", look: "picker" },
    h("header", { onKeyDown: moveFocus }, h("h2", { id: "picker" }, t("trip.add")), closeButton),
    h("div", { class: "search" }, icon("search"), search),
    h("p", { class: "found", role: "status" }, noteOn(found)),
    h(MissingCompanies),
    h("ul", { class: "points", onKeyDown: moveFocus }, found.slice(0, MOST).map(row)),
  );
}

function row(point) {
  const button = closingButton(h(PointSummary, { point }), point.id, { class: "row", disabled: !mayPick(point) });
  return h("li", { key: point.id }, button);
}

/** Let the arrow keys move the focus through the search field and the rows. */
function moveFocus(event) {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (by === undefined) return;
  event.preventDefault();
  const targets = [...event.target.closest("dialog").querySelectorAll("input, .row:enabled")];
  targets[targets.indexOf(event.target) + by]?.focus();
}

/** Return what the list lacks, if anything. */
function noteOn(found) {
  if (points.isSearching()) return t("list.loading");
  const isCut = found.length > MOST || points.hasMore;
  return joinFacts([
    found.length === 0 ? t("operator.none") : isCut && t("trip.more_points"),
    points.hasFailed && t("list.incomplete"),
  ]);
}
