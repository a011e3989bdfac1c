// Dialogs of the page of tariffs: a tariff's versions, where it applies, and a group's drivers and points.

import { call, get } from "../../core/api.js";
import { askForFields, askWithForm, closingButton, showDialog } from "../../core/dialog.js";
import {
  buttonRow,
  caption,
  elementsOf,
  errorText,
  h,
  linkButton,
  searchInput,
  setText,
  smallText,
} from "../../core/dom.js";
import { tariffLine } from "../../core/estimate.js";
import { formField } from "../../core/form_field.js";
import { compareTexts, joinFacts, rate } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { points, refreshPoints, storePoint } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { explain } from "../../core/problems.js";
import { OWN_ZONE } from "../../core/zones.js";
import { settledName } from "../drivers/driver_name.js";
import { pointsField } from "../points_field.js";
import { readSites } from "../sites/sites.js";
import { nameField } from "./tariff_form.js";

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
      h(
        "p",
        { class: "split" },
        h("strong", {}, t("tariffs.version", { number: each.version })),
        each.id === tariff.id
          ? h("span", { class: "tag" }, t("tariffs.in_force"))
          : closingButton(t("tariffs.reuse"), each.id, { class: "link" }),
      ),
      h("p", {}, tariffLine(each)),
      smallText(joinFacts([format.format(each.created_ms), each.created_by, groupsText(each)])),
    );
  const content = [
    h("ul", { class: "versions" }, items.map(row)),
    buttonRow(closingButton(t("close"), "", { class: "primary" })),
  ];
  const chosen = await showDialog(h("h2", {}, t("tariffs.versions_of", { name: tariff.name })), content, "site-form");
  return items.find(({ id }) => id === chosen);
}

/** Return which groups have tariffs of their own. */
export const groupsText = ({ groups }) =>
  Object.entries(groups)
    .map(([group, name]) => t("tariffs.of_group", { group, name }))
    .join(", ");

/** Choose the sites and points of a tariff. Resolves to true once all changes are saved, or to null. */
export async function assignTariff(node, tariff) {
  const { name } = tariff;
  const { items: sites } = await readSites([node]);
  const own = points
    .all()
    .filter((point) => point.node === node && point.currency === tariff.currency)
    .sort((a, b) => compareTexts(a.name, b.name));
  const siteOf = (point) => sites.find((site) => site.points.some((each) => each.point_id === point.id));
  const hasTimes = tariff.summary.prices.some(({ when }) => LOCAL_TIMES.some((key) => key in when));
  const lacksZone = (point) => hasTimes && !point.time_zone && !siteOf(point)?.time_zone;
  const zone = formField({
    id: "assign-zone",
    label: t("assign.zone"),
    options: [...new Set([OWN_ZONE, ...Intl.supportedValuesOf("timeZone")])].map((each) => [
      each,
      each.replaceAll("_", " "),
    ]),
  });
  zone.element.hidden = !own.some(lacksZone);

  async function saveSite({ id }, isOn) {
    const site = await get(`/v1/sites/${id}`); // it is replaced whole, and may have changed
    const needsZone = isOn && own.some((point) => siteOf(point)?.id === id && lacksZone(point));
    await call("PUT", `/v1/sites/${id}?if_version=${site.version ?? 0}`, {
      body: { ...site, tariff: isOn ? name : null, ...(needsZone && { time_zone: zone.input.value }) },
    });
  }

  async function savePoint(point, isOn) {
    const body = { tariff: isOn ? name : "", ...(isOn && lacksZone(point) && { time_zone: zone.input.value }) };
    storePoint((await call("PATCH", `/v1/points/${point.id}`, { body })).data);
  }

  function choice(item, present, save) {
    const isOn = item.tariff === name;
    return {
      item,
      isOn,
      save,
      ...formField({
        id: `assign-${save.name}-${item.id}`,
        label: [item.name, " ", caption(present)],
        type: "checkbox",
        checked: isOn,
      }),
    };
  }

  const presentOf = (point) =>
    point.tariff_id
      ? t(point.tariff ? "assign.now" : "assign.by_site", { name: point.tariff_id.split(".")[1] })
      : t("assign.now", { name: rate(point.price_per_kwh_minor, point.currency) });
  const ofSites = sites.map((site) =>
    choice(site, site.tariff ? t("assign.now", { name: site.tariff }) : "", saveSite),
  );
  const ofPoints = own.map((point) => choice(point, presentOf(point), savePoint));
  const search = searchInput(t("filter.text"), {
    hidden: own.length < SEARCH_FROM,
    oninput: filter,
    onkeydown: (event) => event.key === "Enter" && event.preventDefault(),
  });
  const all = linkButton(t("assign.all"), () => {
    for (const { element, input } of ofPoints) input.checked ||= !element.hidden;
  });
  const error = errorText();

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

  const part = (title, choices, ...more) =>
    choices.length > 0 &&
    h(
      "fieldset",
      { class: "stack" },
      h("legend", {}, title),
      more,
      h("div", { class: "choices" }, elementsOf(choices)),
    );
  const content = [
    smallText(t("assign.hint", { currency: tariff.currency })),
    part(t("site.title"), ofSites),
    part(t("operator.points"), ofPoints, h("div", { class: "inline" }, search, all)),
    zone.element,
    error,
  ];
  return askWithForm(t("assign.title", { name }), content, t("save"), save, "site-form");
}

/** Edit the drivers and points of a node's group; null: a new one. Resolves to the saved group, or to null. */
export function editGroup({ node, groups }, group) {
  const check = (text) => ({
    value: [
      ...new Set(
        text
          .split("\n")
          .map((line) => line.trim())
          .filter(Boolean),
      ),
    ],
  });
  const fields = {
    ...(group === null && { name: nameField(groups) }),
    drivers: formField({
      id: "group-drivers",
      label: t("groups.drivers"),
      check,
      rows: 6,
      spellcheck: "false",
      autocapitalize: "none",
      value: group?.drivers.join("\n") ?? "",
    }),
    points: pointsField("group", t("groups.points"), node, group?.points ?? []),
  };
  return askForFields(group?.name ?? t("groups.new"), null, fields, t("save"), async ({ name, ...body }) => {
    const drivers = new Set();
    for (const typed of body.drivers) {
      const driver = group?.drivers.includes(typed) ? typed : await settledName(typed);
      if (driver === null) return null;
      drivers.add(driver);
    }
    body.drivers = [...drivers];
    const path = `/v1/groups/${node}.${group?.name ?? name}?if_version=${group?.version ?? 0}`;
    return (await call("PUT", path, { body })).data;
  });
}
