// The locations that are published over OCPI: their list, and the form that publishes points.

import { allItems, call, get, query } from "../../core/api.js";
import { askForFields } from "../../core/dialog.js";
import { everywhere } from "../../core/everywhere.js";
import { formField, needed, optional } from "../../core/form_field.js";
import { t } from "../../core/i18n.js";
import { busyButton, dataTable, section, statusNote, tableColumn, twoLines } from "../../core/page_parts.js";
import { nameOfPoint } from "../../core/point_store.js";
import { pointsField } from "../points_field.js";

const EV_ONLY = "EV_ONLY";

const pathOf = (id, node) => `/v1/locations/${encodeURIComponent(id)}${query({ node })}`;
const isEvOnly = (evse) => evse.parking_restrictions?.includes(EV_ONLY) ?? false;

/** Return `{element, read()}`. `ownNodes()` returns the company's nodes; `atNode(act)` calls `act` with one of them. */
export function locationsSection(ownNodes, atNode) {
  let locations = [];
  const status = statusNote();
  const changeButton = ({ id, node }) => busyButton(t("partners.change"), () => change(id, node).finally(read));
  const table = dataTable({
    label: t("locations.title"),
    columns: [
      tableColumn("new.address", ({ id, definition }) => twoLines(`${definition.address}, ${definition.city}`, id)),
      tableColumn("operator.points", pointNames, { wide: true }),
      { label: "", wide: true, cell: changeButton },
    ],
    key: ({ id, node }) => `${node} ${id}`,
    empty: t("locations.none"),
  });

  async function change(id, node) {
    const { definition } = await get(pathOf(id, node));
    await editLocation(node, definition, { value: id, readonly: true });
  }

  function add(node) {
    const isTaken = (text) =>
      locations.some((location) => location.node === node && location.id.toUpperCase() === text.trim().toUpperCase());
    const check = (text) => (isTaken(text) ? { flaw: t("locations.taken") } : needed(text));
    return editLocation(node, { evses: [] }, { check });
  }

  async function read() {
    const own = ownNodes();
    const readAt = async (node) => (await allItems("/v1/locations", { node })).map((item) => ({ ...item, node }));
    const result = await everywhere(readAt, own).catch((error) => error);
    if (String(own) !== String(ownNodes())) return;
    if (result instanceof Error) status.failed(result);
    else status.missing(result.missing);
    locations = result.answers?.flat() ?? [];
    table.show(locations);
  }

  const actions = [busyButton(t("locations.publish"), () => atNode(add).finally(read))];
  return { element: section(t("locations.title"), { actions }, status.element, table.element), read };
}

function pointNames({ definition }) {
  return definition.evses.map((evse) => nameOfPoint(evse.point_id)).join(", ");
}

/** Ask for a location, beginning with its `former` definition, and publish it. `idProps` are those of the field for its id. */
function editLocation(node, former, idProps) {
  const field = (name, props) => formField({ id: `location-${name}`, label: t(`locations.field.${name}`), ...props });
  const text = (name, check, placeholder) => field(name, { value: former[name], check, placeholder });
  function checkbox(name, checked) {
    const box = field(name, { type: "checkbox", checked, check: () => ({ value: box.input.checked }) });
    box.element.classList.add("choices");
    return box;
  }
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
    return call("PUT", pathOf(id, node), { body });
  }

  return askForFields(t("locations.publish"), t("locations.hint"), fields, t("save"), save);
}
