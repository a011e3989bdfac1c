// Dialogs of the page of tariffs: a tariff's versions, and a group's drivers and points.

import { h } from "preact";
import { call, get } from "../../core/api.js";
import { tariffLine } from "../../core/estimate.js";
import { formatter, joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { askForFields, closingButton, Dialog, openDialog } from "../../core/ui/dialog.js";
import { buttonRow, smallText } from "../../core/ui/elements.js";
import { tag } from "../../core/ui/page_parts.js";
import { settledName } from "../drivers/driver_name.js";
import { pointsField } from "../parts/points_field.js";
import { nameField } from "./tariff_form.js";

/** Show a tariff's versions. Resolves to one that the operator wants to use again, or to null. */
export async function showVersions(node, tariff) {
  const { items: versions } = await get(`/v1/tariffs/${node}.${tariff.name}/versions`);
  return openDialog(VersionsDialog, { tariff, versions });
}

const VersionsDialog = ({ tariff, versions }) =>
  h(
    Dialog,
    { title: t("tariffs.versions_of", { name: tariff.name }), look: "site-form" },
    h(
      "ul",
      { class: "versions" },
      versions.map((version) => versionItem(version, version.id === tariff.id)),
    ),
    buttonRow(closingButton(t("close"), null, { class: "primary" })),
  );

function versionItem(version, isInForce) {
  const format = formatter(Intl.DateTimeFormat, { dateStyle: "medium", timeStyle: "short", hourCycle: "h23" });
  const use = isInForce ? tag(t("tariffs.in_force")) : closingButton(t("tariffs.reuse"), version, { class: "link" });
  return h(
    "li",
    {},
    h("p", { class: "split" }, h("strong", {}, t("tariffs.version", { number: version.version })), use),
    h("p", {}, tariffLine(version)),
    smallText(joinFacts([format.format(version.created_ms), version.created_by, groupsText(version)])),
  );
}

/** Return which groups have tariffs of their own. */
export const groupsText = ({ groups }) =>
  Object.entries(groups)
    .map(([group, name]) => t("tariffs.of_group", { group, name }))
    .join(", ");

function readLines(text) {
  const lines = text.split("\n").map((line) => line.trim());
  return { value: [...new Set(lines.filter(Boolean))] };
}

/** Edit the drivers and points of a node's group; null: a new one. Resolves to the saved group, or to null. */
export function editGroup({ node, groups }, group) {
  const fields = {
    ...(group === null && { name: nameField(groups) }),
    drivers: {
      id: "group-drivers",
      label: t("groups.drivers"),
      check: readLines,
      rows: 6,
      spellcheck: false,
      autocapitalize: "none",
      value: group?.drivers.join("\n"),
    },
    points: pointsField("group", t("groups.points"), node, group?.points ?? []),
  };
  async function save({ name = group.name, drivers: typedNames, points }) {
    const drivers = new Set();
    for (const typed of typedNames) {
      const driver = group?.drivers.includes(typed) ? typed : await settledName(typed);
      if (driver === null) return null;
      drivers.add(driver);
    }
    const path = ifVersion(`/v1/groups/${node}.${name}`, group?.version);
    return (await call("PUT", path, { body: { drivers: [...drivers], points } })).data;
  }
  return askForFields(group?.name ?? t("groups.new"), null, fields, t("save"), save);
}
