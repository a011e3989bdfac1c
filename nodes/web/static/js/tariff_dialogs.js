// Dialogs of the page of tariffs: a tariff's versions, where it applies, and a group's drivers.

import { call, get } from "./api.js";
import { readFields } from "./billing.js";
import { askWithForm, openDialog } from "./dialog.js";
import { h, setText } from "./dom.js";
import { matches } from "./filters.js";
import { formField } from "./form_field.js";
import { rate } from "./format.js";
import { language, t } from "./i18n.js";
import { points, refreshPoints, storePoint } from "./point_store.js";
import { explain, showRefusal } from "./problems.js";
import { readSites } from "./stations.js";
import { nameField } from "./tariff_form.js";
import { tariffLine } from "./tariff_line.js";

const SEARCH_FROM = 12; // points
const LOCAL_TIMES = ["start_time", "day_of_week", "start_date", "end_date"];

/** Show a tariff's versions. Resolves to one that the operator wants to use again, or to undefined. */
export async function showVersions(node, tariff) {
  const { items } = await get(`/v1/tariffs/${node}.${tariff.name}/versions`);
  const format = new Intl.DateTimeFormat(language(), { dateStyle: "medium", timeStyle: "short", hourCycle: "h23" });
  const row = (each) =>
    h(
      "li",
      {},
      h("p", { class: "split" }, h("strong", {}, t("tariffs.version", { number: each.version })), each.id === tariff.id ? h("span", { class: "tag" }, t("tariffs.in_force")) : h("button", { type: "button", class: "link", onclick: () => dialog.close(each.id) }, t("tariffs.reuse"))),
      h("p", {}, tariffLine(each.summary)),
      h("p", { class: "soft small" }, [format.format(each.created_ms), each.created_by, groupsText(each)].filter(Boolean).join(" · ")),
    );
  const close = h("button", { type: "button", class: "primary", onclick: () => dialog.close() }, t("close"));
  const dialog = h("dialog", { class: "dialog site-form", "aria-labelledby": "versions" }, h("div", { class: "stack" }, h("h2", { id: "versions" }, t("tariffs.versions_of", { name: tariff.name })), h("ul", { class: "versions" }, items.map(row)), h("div", { class: "buttons" }, close)));
  const chosen = await openDialog(dialog);
  return items.find(({ id }) => id === chosen);
}

/** Return which groups have tariffs of their own. */
export const groupsText = ({ groups }) => Object.entries(groups).map(([group, name]) => t("tariffs.of_group", { group, name })).join(", ");

/** Choose the sites and points of a tariff. Resolves to true once all changes are saved, or to null. */
export async function assignTariff(node, tariff) {
  const { name } = tariff;
  const sites = await readSites([node]);
  const own = [...points.all()].filter((point) => point.node === node && point.currency === tariff.currency).sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
  const siteOf = (point) => sites.find((site) => site.points.some((each) => each.point_id === point.id));
  const hasTimes = tariff.summary.prices.some(({ when }) => LOCAL_TIMES.some((key) => key in when));
  const lacksZone = (point) => hasTimes && !point.time_zone && !siteOf(point)?.time_zone;
  const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zone = formField({ id: "assign-zone", label: t("assign.zone"), options: [...new Set([here, ...Intl.supportedValuesOf("timeZone")])].map((each) => [each, each.replaceAll("_", " ")]) });
  zone.element.hidden = !own.some(lacksZone);

  async function saveSite({ id }, isOn) {
    const site = await get(`/v1/sites/${id}`); // it is replaced whole, and may have changed
    const needsZone = isOn && own.some((point) => siteOf(point)?.id === id && lacksZone(point));
    await call("PUT", `/v1/sites/${id}`, { body: { ...site, tariff: isOn ? name : null, ...(needsZone && { time_zone: zone.input.value }) } });
  }

  async function savePoint(point, isOn) {
    const body = { tariff: isOn ? name : "", ...(isOn && lacksZone(point) && { time_zone: zone.input.value }) };
    storePoint((await call("PATCH", `/v1/points/${point.id}`, { body })).data);
  }

  function choice(item, present, save) {
    const isOn = item.tariff === name;
    return { item, isOn, save, ...formField({ id: `assign-${save.name}-${item.id}`, label: [item.name, " ", h("small", { class: "soft" }, present)], type: "checkbox", checked: isOn }) };
  }

  const presentOf = (point) => (point.tariff_id ? t(point.tariff ? "assign.now" : "assign.by_site", { name: point.tariff_id.split(".")[1] }) : t("assign.now", { name: rate(point.price_per_kwh_minor, point.currency) }));
  const ofSites = sites.map((site) => choice(site, site.tariff ? t("assign.now", { name: site.tariff }) : "", saveSite));
  const ofPoints = own.map((point) => choice(point, presentOf(point), savePoint));
  const search = h("input", { type: "search", hidden: own.length < SEARCH_FROM, placeholder: t("filter.text"), "aria-label": t("filter.text"), oninput: filter, onkeydown: (event) => event.key === "Enter" && event.preventDefault() });
  const all = h("button", { type: "button", class: "link", onclick: () => ofPoints.forEach(({ element, input }) => (input.checked ||= !element.hidden)) }, t("assign.all"));
  const error = h("p", { class: "error", role: "alert" });

  function filter() {
    for (const { item, element } of ofPoints) element.hidden = !matches(item, search.value.trim());
  }

  async function save() {
    search.value = ""; // so that every error can be seen
    filter();
    const failed = [];
    for (const each of [...ofSites, ...ofPoints].filter(({ input, isOn }) => input.checked !== isOn)) {
      try {
        await each.save(each.item, !each.isOn);
        each.isOn = !each.isOn;
        each.refuse("");
      } catch (refusal) {
        each.refuse(refusal.body?.errors?.[0]?.message ?? explain(refusal));
        failed.push(each);
      }
    }
    await refreshPoints();
    failed[0]?.reveal();
    setText(error, failed.length === 0 ? "" : t("assign.failed", { n: failed.length }));
    return failed.length === 0 ? true : null;
  }

  const part = (title, choices, ...more) => choices.length > 0 && h("fieldset", { class: "stack" }, h("legend", {}, title), more, h("div", { class: "choices" }, choices.map(({ element }) => element)));
  const content = [h("p", { class: "soft small" }, t("assign.hint", { currency: tariff.currency })), part(t("site.title"), ofSites), part(t("operator.points"), ofPoints, h("div", { class: "inline" }, search, all)), zone.element, error];
  return askWithForm(t("assign.title", { name }), content, t("save"), save, "site-form");
}

/** Edit the drivers of a node's group; null: a new one. Resolves to the saved group, or to null. */
export function editGroup({ node, groups }, group) {
  const check = (text) => ({ value: [...new Set(text.split("\n").map((line) => line.trim()).filter(Boolean))] });
  const fields = { ...(group === null && { name: nameField(groups) }), drivers: formField({ id: "group-drivers", label: t("groups.drivers"), check, rows: 10, spellcheck: "false", autocapitalize: "none", value: group?.drivers.join("\n") ?? "" }) };
  const error = h("p", { class: "error", role: "alert" });
  async function save() {
    const values = readFields(fields);
    if (values === null) return null;
    try {
      return (await call("PUT", `/v1/groups/${node}.${group?.name ?? values.name}`, { body: { drivers: values.drivers } })).data;
    } catch (refusal) {
      return showRefusal(refusal, fields, error);
    }
  }
  return askWithForm(group?.name ?? t("groups.new"), [Object.values(fields).map(({ element }) => element), error], t("save"), save);
}
