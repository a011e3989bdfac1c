// What typical charges would cost by the tariff that the operator is editing.

import { h } from "preact";
import { tariffLine } from "../../core/estimate.js";
import { duration, money, quantity, time, unitPrice, weekday } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { lineName } from "../../core/ui/bill_parts.js";

/** Return the figures of a node's preview. */
export const previewOf = ({ summary, currency, examples, warnings, time_zone: zone }) => [
  h("h3", {}, t("form.preview")),
  h("p", { class: "small" }, tariffLine({ summary })),
  h(
    "ul",
    { class: "examples" },
    examples.map((example) => exampleItem(example, currency, zone)),
  ),
  warnings.map((text) => h("p", { class: "note warning small", role: "status" }, text)),
];

function exampleItem(example, currency, zone) {
  const use = t("example.use", {
    start: `${weekday(example.start_ms, zone)} ${time(example.start_ms, zone)}`,
    energy: `${quantity(example.energy_wh / 1000)} kWh`,
    charge: duration(example.charge_s * 1000),
    idle: duration(example.idle_s * 1000),
  });
  function lineItem(line) {
    const name = h("span", {}, lineName(line), line.unit && `, ${quantity(line.quantity, 2)} ${line.unit}`);
    return h("li", {}, name, unitPrice(line.incl_vat, currency));
  }
  return h(
    "li",
    {},
    h("span", {}, t(`example.${example.name}`)),
    h("strong", {}, money(example.cost_minor, currency)),
    h("small", { class: "soft use" }, use),
    h("ul", { class: "soft small" }, example.cost.lines.map(lineItem)),
  );
}
