// Row of the operator's table: a point with its price and its maintenance switch.

import { h } from "preact";
import { useMemo } from "preact/hooks";
import { address } from "../../core/address.js";
import { joinFacts, power } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { isUnusable, whyOut } from "../../core/point_facts.js";
import { connectorName } from "../../core/point_text.js";
import { inform } from "../../core/ui/dialog.js";
import { actionButton, caption, linkButton } from "../../core/ui/elements.js";
import { badge } from "../../core/ui/status_marks.js";
import { isOut, switchService } from "./point_changes.js";
import { PriceField } from "./price_field.js";
import { ReservationList } from "./reservation_list.js";

const cell = (name, content) =>
  h("td", { role: "cell", "data-column": name, "data-label": t(`operator.${name}`) }, content);

/** The row. `linkRef` is given to the link of the point's name. */
export function PointRow({ point, linkRef }) {
  const name = useMemo(() => pointName(point, linkRef), [point, linkRef]);
  const controls = useMemo(() => serviceControls(point), [point]);
  return h(
    "tr",
    { role: "row" },
    h("th", { scope: "row", role: "rowheader" }, name),
    cell("node", point.node),
    cell("power", joinFacts([power(point.max_power_w), connectorName(point)])),
    cell("price", h(PriceField, { point })),
    cell("service", controls),
  );
}

function pointName(point, linkRef) {
  const link = h("a", { ref: linkRef, href: address("points", point.id) }, point.name);
  const what = h("span", { class: "what" }, link, caption(joinFacts([point.id, isUnusable(point) && whyOut(point)])));
  return h("span", { class: "inline" }, h("span", { class: "sign" }, badge(point.status)), what);
}

function serviceControls(point) {
  const named = (key) => ({ "aria-label": t(key, { name: point.name }) });
  const switchProps = {
    role: "switch",
    class: "switch",
    "aria-checked": !isOut(point),
    ...named("operator.service_of"),
  };
  const showAhead = () => inform(t("ahead.title", { name: point.name }), () => h(ReservationList, { point }));
  return h(
    "div",
    { class: "service" },
    actionButton(h("span"), () => switchService(point), switchProps),
    linkButton(t("ahead.show"), showAhead, named("ahead.title")),
    h("a", { class: "edit", href: address("points", point.id), ...named("points.edit_of") }, t("points.edit")),
  );
}
