// The field that chooses the charging point of each connector of a station.

import { h } from "preact";
import { address } from "../../core/address.js";
import { compareTexts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { mayManage } from "../../core/identity.js";
import { points } from "../../core/point_store.js";
import { errorText, labelled, linkButton, linkTo, optionsOf, stack } from "../../core/ui/elements.js";
import { useField } from "../../core/ui/form.js";

const CONNECTORS_MOST = 20;

/**
 * Return the field for `askForFields`. Its input lists a point's id, or "", for each connector; its checked value has the
 * ids by the connectors' numbers. A station without `node` may get the points of any node.
 */
export function connectorsField(station, stations) {
  const isNew = station.node === undefined;
  const others = stations.filter(({ id, node }) => id !== station.id || node !== station.node);
  const taken = new Set(others.flatMap(({ connectors }) => Object.values(connectors).map(({ point_id: id }) => id)));
  const free = points
    .all()
    .filter(({ id, node }) => (isNew ? mayManage(node) : node === station.node) && !taken.has(id))
    .sort((a, b) => compareTexts(a.name, b.name));
  const count = Math.min(CONNECTORS_MOST, Math.max(1, ...Object.keys(station.connectors).map(Number)));
  const present = Array.from({ length: count }, (_, at) => station.connectors[at + 1]?.point_id ?? "");
  return { component: ConnectorsField, station, free, value: isNew && free.length === 1 ? [free[0].id] : present };
}

function ConnectorsField({ form, name, station, free }) {
  const pointIds = form.values[name];
  useField(form, name, () => checkConnectors(form.values[name], station));
  const optionOf = (point) => [point.id, `${point.name} (${station.node ? point.id.split(".")[1] : point.id})`];
  const options = [["", t("station.no_point")], ...free.map(optionOf)];
  function connector(value, at) {
    const isOffered = options.some(([id]) => id === value); // a retired point isn't
    const onChange = ({ target }) => form.set({ [name]: pointIds.with(at, target.value) });
    const select = h(
      "select",
      { id: `connector-${at + 1}`, value, onChange },
      optionsOf(isOffered ? options : [...options, [value, value]]),
    );
    return h("div", { class: "field" }, labelled(t("station.connector", { number: at + 1 }), select));
  }
  return [
    free.length === 0 && h("p", {}, linkTo(address("points"), t("stations.no_free_point"))),
    stack(pointIds.map(connector)),
    pointIds.length < CONNECTORS_MOST && linkButton(t("station.more"), () => form.set({ [name]: [...pointIds, ""] })),
    errorText(form.flaws[name]),
  ];
}

/** Check the chosen points. Connectors beyond those that the field shows keep their points. */
function checkConnectors(pointIds, station) {
  const chosen = pointIds.filter(Boolean);
  if (chosen.length === 0) return { flaw: t("station.choose") };
  if (new Set(chosen).size < chosen.length) return { flaw: t("station.twice") };
  if (new Set(chosen.map((id) => id.split(".")[0])).size > 1) return { flaw: t("stations.one_server") };
  const unshown = Object.entries(station.connectors).filter(([number]) => Number(number) > pointIds.length);
  const all = [...pointIds.map((id, at) => [at + 1, id]), ...unshown.map(([number, { point_id: id }]) => [number, id])];
  return { value: Object.fromEntries(all.filter(([, id]) => id)) };
}
