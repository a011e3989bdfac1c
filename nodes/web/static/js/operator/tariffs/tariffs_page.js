// Operator's page of one node's tariffs and groups of drivers.

import "../../core/bill_parts.js";
import { call, get } from "../../core/api.js";
import { onConnection } from "../../core/connection.js";
import { confirm } from "../../core/dialog.js";
import {
  actionButton,
  buttonRow,
  cardBody,
  errorText,
  h,
  keyed,
  setChildren,
  setText,
  softText,
} from "../../core/dom.js";
import { tariffLine } from "../../core/estimate.js";
import { everywhere } from "../../core/everywhere.js";
import { formField } from "../../core/form_field.js";
import { joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon, iconButton } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { pageHeader } from "../../core/page_parts.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { assignTariff, editGroup, groupsText, showVersions } from "./tariff_dialogs.js";
import { editTariff } from "./tariff_form.js";

const DRIVERS_SHOWN = 8;

/** Show the page of the node with this `id`, or of the first that the operator manages. Returns a function that ends it. */
export function view(root, { id: wanted }) {
  let catalog = null; // {node, tariffs, groups}
  const server = formField({
    id: "tariffs-node",
    label: t("new.node"),
    options: [],
    onchange: () => (location.hash = `#/operator/tariffs/${server.input.value}`),
  });
  server.element.hidden = true;
  const error = errorText();
  const tariffs = section("tariffs", () => saveTariff(null));
  const groups = section("groups", () => saveGroup(null));
  root.classList.add("catalog");
  setChildren(
    root,
    pageHeader({ title: t("operator.tariffs"), actions: [receiptSearch(), server.element] }),
    error,
    tariffs.element,
    groups.element,
  );

  function section(kind, create) {
    const list = h("ul", { class: "nodes" });
    const empty = softText(t(`${kind}.empty`));
    const head = h(
      "div",
      { class: "split" },
      h("h2", { id: `catalog-${kind}` }, t(`${kind}.title`)),
      actionButton([icon("plus"), t(`${kind}.new`)], () => run(create)),
    );
    const element = h("section", { hidden: true, "aria-labelledby": `catalog-${kind}` }, head, list, empty);
    function show(items, actions, linesOf) {
      element.hidden = false;
      empty.hidden = items.length > 0;
      keyed(
        list,
        items,
        ({ name }) => name,
        ({ name }) => newCard(kind, name, actions),
        (card, item) => {
          card.item = item;
          setChildren(
            card.firstChild.children[1],
            linesOf(item)
              .filter(Boolean)
              .map((line, at) => h("p", { class: at === 0 ? null : "soft small" }, line)),
          );
        },
      );
    }
    return { element, show };
  }

  function newCard(kind, name, actions) {
    const buttons = Object.entries(actions).map(([key, act]) => actionButton(t(key), () => run(() => act(card.item))));
    const remove = iconButton("trash", t("station.delete"), () => run(() => askToDelete(kind, name)), {
      "aria-label": t("card.delete_of", { tag: name }),
    });
    const card = h(
      "li",
      { class: "card station" },
      cardBody(h("h3", {}, name), h("div", {}), buttonRow(buttons, remove)),
    );
    return card;
  }

  async function run(act) {
    try {
      await act();
    } catch (refusal) {
      toast(refusal.status === 409 ? `${explain(refusal)} ${refusal.message}` : explain(refusal), "bad");
    }
    await read();
  }

  async function saveTariff(tariff, from = tariff) {
    const saved = await editTariff(catalog, tariff, from);
    if (saved !== null)
      toast(
        t(saved.points === 0 ? "tariffs.saved_unused" : "tariffs.saved", { name: saved.name, number: saved.version }),
      );
  }

  async function saveGroup(group) {
    const saved = await editGroup(catalog, group);
    if (saved !== null) toast(t("site.saved", saved));
  }

  async function askToDelete(kind, name) {
    if (await confirm(t(`${kind}.delete_ask`, { name }), t("station.delete")))
      await call("DELETE", `/v1/${kind}/${catalog.node}.${name}`);
  }

  const tariffActions = {
    "site.change": (tariff) => saveTariff(tariff),
    "tariffs.assign": (tariff) => assignTariff(catalog.node, tariff),
    async "tariffs.versions"(tariff) {
      const earlier = await showVersions(catalog.node, tariff);
      if (earlier !== undefined) await saveTariff(tariff, earlier);
    },
  };

  function tariffLines(tariff) {
    const ofGroups = catalog.tariffs.flatMap((each) =>
      Object.keys(each.groups).filter((group) => each.groups[group] === tariff.name),
    );
    const use =
      tariff.points > 0 ? t("tariffs.points", { n: tariff.points }) : ofGroups.length === 0 && t("tariffs.unused");
    return [
      tariffLine(tariff),
      joinFacts([
        t("tariffs.version", { number: tariff.version }),
        use,
        ofGroups.length > 0 && t("tariffs.for_groups", { groups: [...new Set(ofGroups)].join(", ") }),
      ]),
      groupsText(tariff),
    ];
  }

  const groupLines = ({ drivers, points = [] }) => [
    drivers.length === 0 ? t("groups.nobody") : t("groups.count", { n: drivers.length }),
    drivers.slice(0, DRIVERS_SHOWN).join(", ") + (drivers.length > DRIVERS_SHOWN ? ", …" : ""),
    points.length > 0 && t("groups.kept", { names: points.map(nameOfPoint).join(", ") }),
  ];

  async function read() {
    try {
      const nodes = (await get("/v1/nodes")).items.filter(({ id }) => mayManage(id));
      const node = wanted ?? (nodes.find(({ self }) => self) ?? nodes[0])?.id;
      server.offer(nodes.map(({ id }) => [id, id]));
      server.fill(node);
      server.element.hidden = nodes.length < 2;
      const readAt = () => Promise.all(["tariffs", "groups"].map((kind) => get(`/v1/${kind}`, { node })));
      const [[ofTariffs, ofGroups]] = (await everywhere(readAt, [node])).answers;
      catalog = { node, tariffs: ofTariffs.items, groups: ofGroups.items };
    } catch (failure) {
      setText(error, explain(failure));
      return;
    }
    setText(error, "");
    tariffs.show(catalog.tariffs, tariffActions, tariffLines);
    groups.show(catalog.groups, { "site.change": saveGroup }, groupLines);
  }

  read();
  return onConnection(({ state }) => state === "live" && read());
}

/** Return the form that opens a receipt by its number. */
function receiptSearch() {
  const number = h("input", {
    required: true,
    pattern: "\\s*[A-Za-z0-9\\-]+\\.[Bb][0-9]+\\s*",
    title: t("receipt.number_rule"),
    placeholder: t("receipt.number"),
    "aria-label": t("receipt.number"),
    autocapitalize: "none",
    spellcheck: "false",
    size: 16,
  });
  function open(event) {
    event.preventDefault();
    location.hash = `#/receipt/${number.value.trim().toLowerCase()}`;
  }
  return h("form", { class: "inline", onsubmit: open }, number, h("button", { type: "submit" }, t("receipt.open")));
}
