// Operator's page of one node's tariffs and groups of drivers.

import { h } from "preact";
import { useState } from "preact/hooks";
import { address } from "../../core/address.js";
import { call, get } from "../../core/api.js";
import { tariffLine } from "../../core/estimate.js";
import { everywhere } from "../../core/everywhere.js";
import { joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { refreshResponses } from "../../core/responses.js";
import { toast } from "../../core/toast.js";
import { confirm } from "../../core/ui/dialog.js";
import {
  actionButton,
  buttonRow,
  cardBody,
  errorText,
  insteadOfDefault,
  labelled,
  optionsOf,
  smallText,
  softText,
} from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { icon, iconButton } from "../../core/ui/icons.js";
import { PageHeader, Section } from "../../core/ui/page_parts.js";
import { useNodes } from "../parts/nodes.js";
import { assignTariff } from "./assign_dialog.js";
import { editGroup, groupsText, showVersions } from "./tariff_dialogs.js";
import { editTariff } from "./tariff_form.js";

const DRIVERS_SHOWN = 8;

/** The page of the node with this id, or of the first that the operator manages. */
export function View({ id }) {
  const { own, error: nodesError } = useNodes();
  const node = id ?? (own.find(({ self }) => self) ?? own[0])?.id;
  const { data: catalog, error = null } = useRead(node && ["catalog", node], () => readCatalog(node));
  const failure = error ?? nodesError;
  const actions = [h(ReceiptSearch), own.length > 1 && nodeChoice(own, node)];
  return h(
    "div",
    { class: "catalog" },
    h(PageHeader, { title: t("operator.tariffs"), actions }),
    errorText(failure && explain(failure)),
    catalog && [h(Tariffs, { catalog }), h(Groups, { catalog })],
  );
}

async function readCatalog(node) {
  const readAt = () => Promise.all(["tariffs", "groups"].map((kind) => get(`/v1/${kind}`, { node })));
  const [[tariffs, groups]] = (await everywhere(readAt, [node])).answers;
  return { node, tariffs: tariffs.items, groups: groups.items };
}

function nodeChoice(nodes, chosen) {
  const onChange = ({ target }) => location.assign(address("tariffs", target.value));
  const select = h(
    "select",
    { id: "tariffs-node", value: chosen, onChange },
    optionsOf(nodes.map(({ id }) => [id, id])),
  );
  return h("div", { class: "field" }, labelled(t("new.node"), select));
}

/** Return a listener that awaits `act()`, and shows what that throws. */
const reporting = (act) => () =>
  act().catch((refusal) =>
    toast(refusal.status === 409 ? `${explain(refusal)} ${refusal.message}` : explain(refusal), "bad"),
  );

const button = (label, act) => actionButton(label, reporting(act));

function catalogSection(kind, create, cards) {
  const actions = button([icon("plus"), t(`${kind}.new`)], create);
  const list = h("ul", { class: "nodes" }, cards);
  return h(Section, { title: t(`${kind}.title`), actions }, list, cards.length === 0 && softText(t(`${kind}.empty`)));
}

/** Return the card of a tariff or group, with a button that deletes it. */
function catalogCard(kind, node, { name, version }, texts, buttons) {
  const [firstLine, ...details] = texts;
  async function remove() {
    if (await confirm(t(`${kind}.delete_ask`, { name }), t("station.delete")))
      await call("DELETE", ifVersion(`/v1/${kind}/${node}.${name}`, version));
  }
  const label = { "aria-label": t("card.delete_of", { tag: name }) };
  const removeButton = iconButton("trash", t("station.delete"), reporting(remove), label);
  const lines = h(
    "div",
    {},
    h("p", {}, firstLine),
    details.filter(Boolean).map((line) => smallText(line)),
  );
  return h(
    "li",
    { key: name, class: "card station" },
    cardBody(h("h3", {}, name), lines, buttonRow(buttons, removeButton)),
  );
}

function Tariffs({ catalog }) {
  async function edit(tariff, from = tariff) {
    const saved = await editTariff(catalog, tariff, from);
    if (saved === null) return;
    await refreshResponses();
    toast(
      t(saved.points === 0 ? "tariffs.saved_unused" : "tariffs.saved", { name: saved.name, number: saved.version }),
    );
  }
  async function reuseVersion(tariff) {
    const earlier = await showVersions(catalog.node, tariff);
    if (earlier !== null) await edit(tariff, earlier);
  }
  const card = (tariff) =>
    catalogCard("tariffs", catalog.node, tariff, tariffLines(tariff, catalog.tariffs), [
      button(t("site.change"), () => edit(tariff)),
      button(t("tariffs.assign"), () => assignTariff(catalog.node, tariff)),
      button(t("tariffs.versions"), () => reuseVersion(tariff)),
    ]);
  return catalogSection("tariffs", () => edit(null), catalog.tariffs.map(card));
}

function tariffLines(tariff, tariffs) {
  const ofGroups = tariffs.flatMap(({ groups }) =>
    Object.keys(groups).filter((group) => groups[group] === tariff.name),
  );
  const use = joinFacts([
    tariff.points > 0 && t("tariffs.points", { n: tariff.points }),
    ofGroups.length > 0 && t("tariffs.for_groups", { groups: [...new Set(ofGroups)].join(", ") }),
  ]);
  const facts = joinFacts([t("tariffs.version", { number: tariff.version }), use || t("tariffs.unused")]);
  return [tariffLine(tariff), facts, groupsText(tariff)];
}

function Groups({ catalog }) {
  async function edit(group) {
    const saved = await editGroup(catalog, group);
    if (saved === null) return;
    await refreshResponses();
    toast(t("site.saved", saved));
  }
  const card = (group) =>
    catalogCard(
      "groups",
      catalog.node,
      group,
      groupLines(group),
      button(t("site.change"), () => edit(group)),
    );
  return catalogSection("groups", () => edit(null), catalog.groups.map(card));
}

const groupLines = ({ drivers, points = [] }) => [
  drivers.length === 0 ? t("groups.nobody") : t("groups.count", { n: drivers.length }),
  drivers.slice(0, DRIVERS_SHOWN).join(", ") + (drivers.length > DRIVERS_SHOWN ? ", …" : ""),
  points.length > 0 && t("groups.kept", { names: points.map(nameOfPoint).join(", ") }),
];

/** The form that opens a receipt by its number. */
function ReceiptSearch() {
  const [number, setNumber] = useState("");
  const input = h("input", {
    required: true,
    pattern: "\\s*[A-Za-z0-9\\-]+\\.[Bb][0-9]+\\s*",
    title: t("receipt.number_rule"),
    placeholder: t("receipt.number"),
    "aria-label": t("receipt.number"),
    autocapitalize: "none",
    spellcheck: false,
    size: 16,
    value: number,
    onInput: ({ target }) => setNumber(target.value),
  });
  const onSubmit = insteadOfDefault(() => location.assign(`#/receipt/${number.trim().toLowerCase()}`));
  return h("form", { class: "inline", onSubmit }, input, h("button", { type: "submit" }, t("receipt.open")));
}
