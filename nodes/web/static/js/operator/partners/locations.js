// The locations that are published over OCPI: their list, and the form that publishes points.

import { h } from "preact";
import { allItems, call, get, query } from "../../core/api.js";
import { everywhere } from "../../core/everywhere.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { nameOfPoint } from "../../core/point_store.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { askForFields } from "../../core/ui/dialog.js";
import { needed, optional } from "../../core/ui/form.js";
import { useRead } from "../../core/ui/hooks.js";
import { busyButton, Section, statusNote, twoLines } from "../../core/ui/page_parts.js";
import { pointsField } from "../parts/points_field.js";

const EV_ONLY = "EV_ONLY";

const pathOf = (id, node) => `/v1/locations/${encodeURIComponent(id)}${query({ node })}`;
const isEvOnly = (evse) => evse.parking_restrictions?.includes(EV_ONLY) ?? false;

const locationsAt = async (node) => (await allItems("/v1/locations", { node })).map((item) => ({ ...item, node }));

/** The section of the company's nodes. `atNode(act)` calls `act` with one of them. */
export function LocationsSection({ ownNodes, atNode }) {
  const reading = useRead(["locations", ownNodes], () => everywhere(locationsAt, ownNodes));
  const locations = reading.data?.answers.flat() ?? [];
  const table = h(DataTable, {
    label: t("locations.title"),
    items: locations,
    state: reading.state,
    columns: [
      tableColumn("new.address", ({ id, definition }) => twoLines(`${definition.address}, ${definition.city}`, id)),
      tableColumn("operator.points", pointNames, { wide: true }),
      { label: "", wide: true, cell: (location) => busyButton(t("partners.change"), () => changeLocation(location)) },
    ],
    keyOf: ({ id, node }) => `${node} ${id}`,
    empty: t("locations.none"),
  });
  const publish = busyButton(t("locations.publish"), () => atNode((node) => addLocation(node, locations)));
  return h(Section, { title: t("locations.title"), actions: publish }, statusNote(reading), table);
}

async function changeLocation({ id, node }) {
  await editLocation(node, await get(pathOf(id, node)), { value: id, readOnly: true });
}

function addLocation(node, locations) {
  const takenIds = locations.filter((location) => location.node === node).map(({ id }) => id.toUpperCase());
  const check = (text) =>
    takenIds.includes(text.trim().toUpperCase()) ? { flaw: t("locations.taken") } : needed(text);
  return editLocation(node, { definition: { evses: [] }, version: 0 }, { check });
}

function pointNames({ definition }) {
  return definition.evses.map((evse) => nameOfPoint(evse.point_id)).join(", ");
}

/** Ask for a location, beginning with its `former` definition, and publish it. `idProps` are those of the field for its id. */
function editLocation(node, { definition: former, version }, idProps) {
  const field = (name, props) => ({ id: `location-${name}`, label: t(`locations.field.${name}`), ...props });
  const text = (name, check, placeholder) => field(name, { value: former[name], check, placeholder });
  const checkbox = (name, value) => field(name, { type: "checkbox", look: "choices", value });
  const pointIds = former.evses.map((evse) => evse.point_id);
  const wasAlwaysOpen = former.opening_times?.twentyfourseven ?? false;
  const wasEvOnly = pointIds.length > 0 && former.evses.every(isEvOnly);
  const fields = {
    id: field("id", idProps),
    evses: pointsField("location", t("operator.points"), node, pointIds),
    address: text("address", needed),
    city: text("city", needed),
    postal_code: text("postal_code", optional(needed)),
    country: text("country", (typed) => needed(typed.toUpperCase()), "NLD"),
    time_zone: text("time_zone", optional(needed), "Europe/Amsterdam"),
    alwaysOpen: checkbox("always_open", wasAlwaysOpen),
    green: checkbox("green", former.energy_mix?.is_green_energy),
    evOnly: checkbox("ev_only", wasEvOnly),
  };

  // A box that is left as it was keeps what it can't show, such as opening hours, or restrictions that differ by point.
  function evseOf(pointId, evOnly) {
    const evse = former.evses.find((each) => each.point_id === pointId);
    if (evse?.parking_restrictions && evOnly === wasEvOnly) return evse;
    const others = (evse?.parking_restrictions ?? []).filter((restriction) => restriction !== EV_ONLY);
    return { ...evse, point_id: pointId, parking_restrictions: evOnly ? [...others, EV_ONLY] : others };
  }

  function save({ id, evses, alwaysOpen, green, evOnly, ...texts }) {
    const body = { ...former, ...texts, evses: evses.map((pointId) => evseOf(pointId, evOnly)) };
    if (green !== Boolean(former.energy_mix?.is_green_energy))
      body.energy_mix = { ...former.energy_mix, is_green_energy: green };
    if (alwaysOpen) body.opening_times = { ...former.opening_times, twentyfourseven: true, regular_hours: null };
    else if (wasAlwaysOpen) body.opening_times = null;
    return call("PUT", ifVersion(pathOf(id, node), version), { body });
  }

  return askForFields(t("locations.publish"), t("locations.hint"), fields, t("save"), save);
}
