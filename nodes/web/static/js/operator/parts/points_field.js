// A choice among the points of a node.

import { h } from "preact";
import { nameOfPoint, points } from "../../core/point_store.js";
import { labelled } from "../../core/ui/elements.js";
import { flawText, useField } from "../../core/ui/form.js";

/** Return the description of a field for `askForFields`, whose value is the ids of the node's points that are ticked. */
export function pointsField(id, label, node, chosen) {
  const own = points.all().filter((point) => point.node === node);
  const offered = [...new Set([...chosen, ...own.map((point) => point.id)])];
  return { component: PointsField, id, label, offered, value: chosen };
}

function PointsField({ form, name, id, label, offered }) {
  useField(form, name, () => ({ value: form.values[name] }));
  const isTicked = (pointId) => form.values[name].includes(pointId);
  function box(pointId) {
    const onInput = ({ target }) =>
      form.set({ [name]: offered.filter((each) => (each === pointId ? target.checked : isTicked(each))) });
    const input = h("input", { id: `${id}-${pointId}`, type: "checkbox", checked: isTicked(pointId), onInput });
    return h("div", { class: "field" }, labelled(nameOfPoint(pointId), input));
  }
  return h(
    "div",
    { class: "field" },
    labelled(label),
    flawText(form, name, id),
    h("div", { class: "choices" }, offered.map(box)),
  );
}
