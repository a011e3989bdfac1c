// Dialog for choosing a point by name.

import { openDialog } from "../../core/dialog.js";
import { actionButton, h, keyed, searchInput, setText, showText } from "../../core/dom.js";
import { showPrice } from "../../core/estimate.js";
import { joinFacts, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { mayUse } from "../../core/identity.js";
import { keepPoint, missingCompaniesText, onPoints, points, searchFor } from "../../core/point_store.js";
import { connectorName, matches, SEARCH_CHARS_MAX } from "../../core/point_text.js";
import { badge, isOutOfService, STATUSES, shown } from "../../core/status.js";
import { availability } from "../points/point_list.js";

const MOST = 40;

/** Resolves to the chosen point, or to null. */
export async function pickPoint() {
  let chosen = null;
  const search = searchInput(t("filter.text"), {
    maxlength: SEARCH_CHARS_MAX,
    oninput() {
      searchFor({ q: search.value.trim() });
      draw();
    },
  });
  const list = h("ul", { class: "points" });
  const note = h("p", { class: "found", role: "status" });
  const lacking = h("p", { class: "note lacking", role: "status", hidden: true });
  const close = actionButton(icon("close"), () => dialog.close(), { class: "small", "aria-label": t("close") });
  const dialog = h(
    "dialog",
    { class: "dialog picker", "aria-labelledby": "picker" },
    h("header", {}, h("h2", { id: "picker" }, t("trip.add")), close),
    h("div", { class: "search" }, icon("search"), search),
    note,
    lacking,
    list,
  );

  function draw() {
    const found = points
      .all()
      .filter((point) => matches(point, search.value.trim()))
      .sort(
        (a, b) =>
          Number(mayUse(b)) - Number(mayUse(a)) ||
          STATUSES.indexOf(shown(a.status)) - STATUSES.indexOf(shown(b.status)) ||
          a.name.localeCompare(b.name),
      );
    setText(note, noteOn(found));
    showText(lacking, missingCompaniesText());
    keyed(
      list,
      found.slice(0, MOST),
      (point) => `${point.id} ${point.status} ${mayUse(point)}`,
      row,
      (line, point) => setText(line.querySelector(".when").lastChild, availability(point)),
    );
  }

  function row(point) {
    const choose = () => {
      chosen = point;
      keepPoint(point.id);
      dialog.close();
    };
    const facts = [power(point.max_power_w), connectorName(point), point.company ?? point.node].join(" · ");
    return h(
      "li",
      {},
      actionButton(
        [
          h("span", { class: "sign" }, badge(point.status)),
          h("span", { class: "what" }, h("strong", {}, point.name), h("small", {}, facts)),
          h(
            "span",
            { class: "when" },
            h("span", {}, showPrice(h("b", {}), point), h("small", {}, " / kWh")),
            h("small", { class: mayUse(point) && shown(point.status) }),
          ),
        ],
        choose,
        { class: "row", disabled: !mayUse(point) || isOutOfService(point.status) },
      ),
    );
  }

  const unlisten = onPoints(draw);
  dialog.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && event.target === search) {
      event.preventDefault(); // else it would press the button that has the focus once the dialog is closed
      if (list.children.length === 1 && !points.isSearching()) list.querySelector("button").click();
    }
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    const all = [search, ...list.querySelectorAll("button:enabled")];
    all[Math.min(all.length - 1, Math.max(0, all.indexOf(document.activeElement) + by))].focus();
  });
  draw();
  const closed = openDialog(dialog);
  search.focus();
  await closed;
  unlisten();
  if (location.hash.startsWith("#/trip")) searchFor({}); // another view has set its own search
  return chosen;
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
