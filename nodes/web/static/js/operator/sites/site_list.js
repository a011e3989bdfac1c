// Operator's sites: a choice of them, the chosen one's view, and a button for a new one.

import { actionButton, h, keyed, setChildren, setProp, setText, statusText } from "../../core/dom.js";
import { t } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { listReader } from "../../core/list_reader.js";
import { statusNote } from "../../core/page_parts.js";
import { nodeStates } from "../cluster.js";
import { editSite } from "./site_form.js";
import { siteView } from "./site_view.js";
import { readSites, siteLabels } from "./sites.js";

const READ_MS = 30_000; // a site may have a year of prices
let chosenId = null;

/** Return `{element, read, end}`. `read()` reads the sites when they are due, or when the running nodes have changed; `chosen`: the site to show first. */
export function siteList({ chosen: wanted = chosenId }) {
  chosenId = wanted;
  let nodes = [];
  let states = "";
  let sites = [];
  let readMs = 0;
  let view = null;
  const choice = h("div", { class: "buttons sites", role: "group", "aria-label": t("site.title") });
  const place = h("div", {});
  const hint = statusText(t("site.loading"));
  const note = statusNote();
  const reader = listReader({ load, show, note });
  const add = actionButton([icon("plus"), t("site.new")], () => edit(null), { disabled: true });
  const element = h(
    "section",
    { "aria-labelledby": "op-sites" },
    h("div", { class: "split" }, h("h2", { id: "op-sites" }, t("site.title")), add),
    note.element,
    choice,
    place,
    hint,
  );

  async function edit(site) {
    const saved = await editSite(site, nodes);
    if (saved === null) return;
    chosenId = saved.id;
    await reader.read();
    view?.read();
  }

  function load() {
    readMs = Date.now();
    states = nodeStates();
    return readSites();
  }

  function show(list, state) {
    sites = list?.items ?? [];
    nodes = list?.reached ?? [];
    const isEmpty = state === "whole" && sites.length === 0;
    setText(hint, state === "loading" ? t("site.loading") : isEmpty ? t("site.empty") : "");
    draw();
  }

  function draw() {
    const chosen = sites.find(({ id }) => id === chosenId) ?? sites[0];
    const labels = siteLabels(sites);
    choice.hidden = sites.length < 2;
    add.disabled = nodes.length === 0;
    keyed(
      choice,
      sites,
      ({ id }) => id,
      ({ id }) =>
        actionButton(
          [],
          () => {
            chosenId = id;
            draw();
          },
          { class: "chip" },
        ),
      (chip, site) => {
        setText(chip, labels.get(site.id));
        setProp(chip, "aria-pressed", String(site === chosen));
      },
    );
    if (view?.id === chosen?.id) return view?.show(chosen);
    view?.end();
    view =
      chosen === undefined
        ? null
        : siteView(chosen, {
            onEdit: edit,
            onGone: () =>
              reader.read().then(() => document.activeElement === document.body && add.focus({ preventScroll: true })),
          });
    return setChildren(place, view?.element);
  }

  return {
    element,
    read() {
      if (nodeStates() !== states || Date.now() - readMs > READ_MS) reader.read();
    },
    end() {
      reader.end();
      view?.end();
    },
  };
}
