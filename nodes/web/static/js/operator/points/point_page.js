// Operator's pages of one point: create it, correct it, retire it and bring it back.

import { h } from "preact";
import { address } from "../../core/address.js";
import { moment } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { points, refreshPoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { actionButton, buttonLink, buttonRow, card, smallText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { emptyState } from "../../core/ui/icons.js";
import { PageHeader, Section, tag } from "../../core/ui/page_parts.js";
import { statusChip } from "../../core/ui/status_marks.js";
import { zoneOf } from "../../core/zones.js";
import { useNodes } from "../parts/nodes.js";
import { changePoint, isOut, retire, switchService } from "./point_changes.js";
import { PointForm } from "./point_form.js";

const POINT_ID = /^[a-z0-9-]+\.[a-z0-9-]+$/;
const back = () => [address("points"), t("page.points")];

/** The page with the form for a new point. */
export function NewPointPage() {
  const nodes = useNodes().own.map(({ id }) => id);
  const onSaved = () => location.hash.startsWith(address("points", "new")) && location.assign(address("points"));
  return [h(PageHeader, { title: t("operator.new"), back: back() }), h(PointForm, { nodes, onSaved })];
}

/** The page of a point. Its form opens when the point's own node has answered. */
export function PointPage({ id }) {
  const isValid = POINT_ID.test(id);
  const { data, error } = useRead(isValid && ["point", id], () => refreshPoint(id).then(() => true), null);
  const point = points.get(id);
  function content() {
    if (data && point) return h(PointSections, { point });
    if (!isValid) return emptyState("pin", t("point.unknown"));
    if (error) return emptyState("warn", error.status === 404 ? t("point.unknown") : explain(error));
    return h("p", { class: "skeleton" });
  }
  const header = h(PageHeader, { title: point?.name ?? id, back: back(), ...(point && headerParts(point)) });
  return [h("div", {}, header), h("div", { class: "stack point-page" }, content())];
}

function headerParts({ id, status, retired_ms: retiredMs }) {
  const state = retiredMs ? tag(t("points.is_retired"), "bad") : statusChip(status);
  const actions = [
    buttonLink(address("charges", null, { point: id }), t("page.charges")),
    buttonLink(`#/point/${id}`, t("points.as_driver")),
  ];
  return { lead: h("span", { class: "line" }, id, state), actions };
}

const PointSections = ({ point }) => [
  h(Section, { title: t("points.description") }, h("div", {}, h(PointForm, { point })), smallText(t("points.file"))),
  h(Section, { title: t("points.service") }, serviceCard(point)),
];

function serviceCard(point) {
  const isRetired = Boolean(point.retired_ms);
  const text = isRetired
    ? t("points.retired_note", { when: moment(point.retired_ms, zoneOf(point)) })
    : t("points.service_help");
  const switchLabel = t(isOut(point) ? "points.put_back" : "operator.out_yes");
  const retirement = isRetired
    ? actionButton(t("points.restore"), () => changePoint(point, { retired: false }))
    : actionButton(t("points.retire"), () => retire(point));
  return card(
    h("p", {}, text),
    buttonRow(!isRetired && actionButton(switchLabel, () => switchService(point)), retirement),
  );
}
