// Operator's sites: a choice of them, the chosen one's view, and a button for a new one.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../../core/i18n.js";
import { toastError } from "../../core/problems.js";
import { actionButton, statusText } from "../../core/ui/elements.js";
import { icon } from "../../core/ui/icons.js";
import { Section, statusNote } from "../../core/ui/page_parts.js";
import { editSite } from "./site_form.js";
import { SiteCard } from "./site_view.js";
import { siteLabels, useSites } from "./sites.js";

let lastChosenId = null; // outlasts the page

/** The section. `wantedId`: the site to show first. */
export function SiteList({ wantedId = lastChosenId }) {
  const reading = useSites();
  const [chosenId, choose] = useState(wantedId);
  const addButton = useRef(null);
  const { items: sites = [], reached: nodes = [] } = (reading.state !== "failed" && reading.data) || {};
  const chosen = sites.find(({ id }) => id === chosenId) ?? sites[0];
  useLayoutEffect(() => {
    lastChosenId = chosenId;
  }, [chosenId]);

  async function edit(site) {
    const saved = await editSite(site, nodes).catch(toastError);
    if (saved) choose(saved.id);
  }

  async function onGone() {
    await reading.refresh();
    if (document.activeElement.matches("body, [data-holds-focus]")) addButton.current?.focus({ preventScroll: true });
  }

  const labels = siteLabels(sites);
  const chip = (site) =>
    actionButton(labels.get(site.id), () => choose(site.id), {
      key: site.id,
      class: "chip",
      "aria-pressed": site === chosen,
    });
  const add = actionButton([icon("plus"), t("site.new")], () => edit(null), {
    ref: addButton,
    disabled: nodes.length === 0,
  });
  const hint = { loading: t("site.loading"), whole: sites.length === 0 && t("site.empty") }[reading.state];
  return h(
    Section,
    { title: t("site.title"), actions: add },
    statusNote(reading),
    sites.length > 1 &&
      h("div", { class: "buttons sites", role: "group", "aria-label": t("site.title") }, sites.map(chip)),
    h("div", {}, chosen && h(SiteCard, { key: chosen.id, site: chosen, onEdit: edit, onGone })),
    statusText(hint),
  );
}
