// Operator's sites: a choice of them, the chosen one's view, and a button for a new one.

import { actionButton, h, keyed, setChildren, setProp, setText, statusText } from "../../core/dom.js";
import { joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { editSite } from "./site_form.js";
import { siteView } from "./site_view.js";
import { readSites } from "./sites.js";

const READ_MS = 30_000; // a site may have a year of prices
let chosenId = null;

/** Return `{element, read, end}`. `read(nodes)` reads the sites of these nodes; `down()` returns the nodes that have crashed; `chosen`: the site to show first. */
export function siteList({ down, chosen: wanted = chosenId }) {
  chosenId = wanted;
  let nodes = [];
  let sites = [];
  let readMs = 0;
  let view = null;
  let isOver = false;
  const choice = h("div", { class: "buttons sites", role: "group", "aria-label": t("site.title") });
  const place = h("div", {});
  const note = statusText(t("site.loading"));
  const add = actionButton([icon("plus"), t("site.new")], () => edit(null), { disabled: true });
  const element = h(
    "section",
    { "aria-labelledby": "op-sites" },
    h("div", { class: "split" }, h("h2", { id: "op-sites" }, t("site.title")), add),
    choice,
    place,
    note,
  );

  async function edit(site) {
    const saved = await editSite(site, nodes);
    if (saved === null) return;
    chosenId = saved.id;
    await readNow();
    view?.read();
  }

  async function readNow() {
    readMs = Date.now();
    try {
      sites = await readSites(nodes);
    } catch {
      readMs = 0; // no node responds, which the page shows elsewhere
      return;
    }
    if (!isOver) draw();
  }

  function draw() {
    const chosen = sites.find(({ id }) => id === chosenId) ?? sites[0];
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
        setText(chip, site.name);
        setProp(chip, "aria-pressed", String(site === chosen));
      },
    );
    setText(
      note,
      joinWords([
        sites.length === 0 && t("site.empty"),
        down().length > 0 && t("site.missing", { nodes: down().join(", ") }),
      ]),
    );
    if (view?.id === chosen?.id) return view?.show(chosen);
    view?.end();
    view =
      chosen === undefined
        ? null
        : siteView(chosen, {
            onEdit: edit,
            onGone: () =>
              readNow().then(() => document.activeElement === document.body && add.focus({ preventScroll: true })),
          });
    return setChildren(place, view?.element);
  }

  return {
    element,
    read(from) {
      const before = String(nodes);
      nodes = from.filter(mayManage);
      if (String(nodes) !== before || Date.now() - readMs > READ_MS) readNow();
    },
    end() {
      isOver = true;
      view?.end();
    },
  };
}
