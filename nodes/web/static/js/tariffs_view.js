// Operator's page of one node's tariffs and groups of drivers.

import { call, get, query } from "./api.js";
import "./billing.js";
import { onConnection } from "./connection.js";
import { confirm } from "./dialog.js";
import { h, keyed, setChildren, setText } from "./dom.js";
import { formField } from "./form_field.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { mayManage } from "./identity.js";
import { pageHeader } from "./page_parts.js";
import { explain } from "./problems.js";
import { receiptSearch } from "./receipt_search.js";
import { assignTariff, editGroup, groupsText, showVersions } from "./tariff_dialogs.js";
import { editTariff } from "./tariff_form.js";
import { tariffLine } from "./tariff_line.js";
import { toast } from "./toast.js";

const DRIVERS_SHOWN = 8;

/** Show the page of the node with this `id`, or of the first that the operator manages. Returns a function that ends it. */
export function view(root, { id: wanted }) {
  let catalog = null; // {node, tariffs, groups}
  const server = formField({ id: "tariffs-node", label: t("new.node"), options: [], onchange: () => (location.hash = `#/operator/tariffs/${server.input.value}`) });
  server.element.hidden = true;
  const error = h("p", { class: "error", role: "alert" });
  const tariffs = section("tariffs", () => saveTariff(null));
  const groups = section("groups", () => saveGroup(null));
  root.classList.add("catalog");
  setChildren(root, pageHeader({ title: t("operator.tariffs"), actions: [receiptSearch(), server.element] }), error, tariffs.element, groups.element);

  function section(kind, create) {
    const list = h("ul", { class: "nodes" });
    const empty = h("p", { class: "soft" }, t(`${kind}.empty`));
    const head = h("div", { class: "split" }, h("h2", { id: `catalog-${kind}` }, t(`${kind}.title`)), h("button", { type: "button", onclick: () => run(create) }, icon("plus"), t(`${kind}.new`)));
    const element = h("section", { hidden: true, "aria-labelledby": `catalog-${kind}` }, head, list, empty);
    function show(items, actions, linesOf) {
      element.hidden = false;
      empty.hidden = items.length > 0;
      keyed(list, items, ({ name }) => name, ({ name }) => newCard(kind, name, actions), (card, item) => {
        card.item = item;
        setChildren(card.firstChild.children[1], linesOf(item).filter(Boolean).map((line, at) => h("p", { class: at === 0 ? null : "soft small" }, line)));
      });
    }
    return { element, show };
  }

  function newCard(kind, name, actions) {
    const buttons = Object.entries(actions).map(([key, act]) => h("button", { type: "button", onclick: () => run(() => act(card.item)) }, t(key)));
    const remove = h("button", { type: "button", class: "small", title: t("station.delete"), "aria-label": t("card.delete_of", { tag: name }), onclick: () => run(() => askToDelete(kind, name)) }, icon("trash"));
    const card = h("li", { class: "card station" }, h("div", { class: "body" }, h("h3", {}, name), h("div", {}), h("div", { class: "buttons" }, buttons, remove)));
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
    if (saved !== null) toast(t(saved.points === 0 ? "tariffs.saved_unused" : "tariffs.saved", { name: saved.name, number: saved.version }));
  }

  async function saveGroup(group) {
    const saved = await editGroup(catalog, group);
    if (saved !== null) toast(t("site.saved", saved));
  }

  async function askToDelete(kind, name) {
    if (await confirm(t(`${kind}.delete_ask`, { name }), t("station.delete"), t("cancel"))) await call("DELETE", `/v1/${kind}/${catalog.node}.${name}`);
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
    const ofGroups = catalog.tariffs.flatMap((each) => Object.keys(each.groups).filter((group) => each.groups[group] === tariff.name));
    const use = tariff.points > 0 ? t("tariffs.points", { n: tariff.points }) : ofGroups.length === 0 && t("tariffs.unused");
    return [tariffLine(tariff.summary), [t("tariffs.version", { number: tariff.version }), use, ofGroups.length > 0 && t("tariffs.for_groups", { groups: [...new Set(ofGroups)].join(", ") })].filter(Boolean).join(" · "), groupsText(tariff)];
  }

  const groupLines = ({ drivers }) => [drivers.length === 0 ? t("groups.nobody") : t("groups.count", { n: drivers.length }), drivers.slice(0, DRIVERS_SHOWN).join(", ") + (drivers.length > DRIVERS_SHOWN ? ", …" : "")];

  async function read() {
    try {
      const nodes = (await get("/v1/nodes")).items.filter(({ id }) => mayManage(id));
      const node = wanted ?? (nodes.find(({ self }) => self) ?? nodes[0])?.id;
      server.offer(nodes.map(({ id }) => [id, id]));
      server.fill(node);
      server.element.hidden = nodes.length < 2;
      const [ofTariffs, ofGroups] = await Promise.all(["tariffs", "groups"].map((kind) => get(`/v1/${kind}${query({ node })}`)));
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
