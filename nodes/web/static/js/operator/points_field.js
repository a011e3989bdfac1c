// A choice among the points of a node.

import { elementsOf, h } from "../core/dom.js";
import { formField } from "../core/form_field.js";
import { nameOfPoint, points } from "../core/point_store.js";

/** Return a form field whose value is the ids of the node's points that are ticked. `name` begins the ids of its inputs. */
export function pointsField(name, label, node, chosen) {
  const own = points.all().filter((point) => point.node === node);
  const ids = [...new Set([...chosen, ...own.map(({ id }) => id)])];
  const boxes = ids.map((id) =>
    formField({ id: `${name}-${id}`, label: nameOfPoint(id), type: "checkbox", checked: chosen.includes(id) }),
  );
  const field = formField({
    id: `${name}-points`,
    label,
    type: "hidden",
    check: () => ({ value: ids.filter((_, index) => boxes[index].input.checked) }),
  });
  field.element.append(h("div", { class: "choices" }, elementsOf(boxes)));
  return field;
}
