// Operator's pages of one point: create it, correct it, retire it and bring it back.

import { Problem } from "../../core/api.js";
import { confirm } from "../../core/dialog.js";
import { actionButton, buttonRow, cardBody, h, needsRedraw, setChildren, smallText, stack } from "../../core/dom.js";
import { moment } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState, warningNote } from "../../core/icons.js";
import { mayManage } from "../../core/identity.js";
import { address, pageHeader, section, tag } from "../../core/page_parts.js";
import { nameOfPoint, onPoints, points, refreshPoint, storePoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { statusChip } from "../../core/status.js";
import { toast } from "../../core/toast.js";
import { zoneOf } from "../../core/zones.js";
import { followNodes, nodes } from "../cluster.js";
import { pointForm } from "./point_form.js";
import { isOut, patch, switchService } from "./point_row.js";
import { reservationList } from "./reservation_list.js";

const POINT_ID = /^[a-z0-9-]+\.[a-z0-9-]+$/;
const back = () => [address("points"), t("page.points")];

/** Show the form for a new point; returns a function that ends the view. */
export function newPointPage(root) {
  function onSaved(point) {
    storePoint(point);
    toast(t("operator.created", { name: point.name }));
    if (form.element.isConnected) location.hash = address("points");
  }
  const form = pointForm({
    nodes: () =>
      nodes()
        .map(({ id }) => id)
        .filter(mayManage),
    onSaved,
  });
  setChildren(root, pageHeader({ title: t("operator.new"), back: back() }), form.element);
  return followNodes(form.offer);
}

/** Show a point; returns a function that ends the view. */
export function pointPage(root, id) {
  let isOver = false;
  let unsubscribe = null;
  const head = h("div", {}, pageHeader({ title: nameOfPoint(id), back: back() }));
  const body = h("div", { class: "stack point-page" }, h("p", { class: "skeleton" }));
  const formPlace = h("div", {});
  const service = cardBody();
  setChildren(root, head, body);

  function drawForm() {
    function onSaved(point) {
      storePoint(point);
      toast(t("operator.changed", { name: point.name }));
      drawForm();
      formPlace.querySelector("[type=submit]").focus();
    }
    setChildren(formPlace, pointForm({ point: points.get(id), onSaved }).element);
  }

  /** Draw all but the form, which may have input. */
  function draw() {
    const point = points.get(id);
    const present = JSON.stringify([point?.name, point?.status, point?.maintenance, point?.retired_ms]);
    if (point === undefined || !needsRedraw(head, present)) return;
    const focused =
      root.contains(document.activeElement) && [head, service].find((part) => part.contains(document.activeElement));
    const links = [
      h("a", { class: "button", href: address("charges", null, { point: id }) }, t("page.charges")),
      h("a", { class: "button", href: `#/point/${id}` }, t("points.as_driver")),
    ];
    setChildren(
      head,
      pageHeader({
        title: point.name,
        lead: h(
          "span",
          { class: "line" },
          id,
          point.retired_ms ? tag(t("points.is_retired"), "bad") : statusChip(point.status),
        ),
        back: back(),
        actions: links,
      }),
    );
    if (point.retired_ms)
      setChildren(
        service,
        h("p", {}, t("points.retired_note", { when: moment(point.retired_ms, zoneOf(point)) })),
        buttonRow(actionButton(t("points.restore"), () => patch(point, { retired: false }))),
      );
    else
      setChildren(
        service,
        h("p", {}, t("points.service_help")),
        buttonRow(
          actionButton(t(isOut(point) ? "points.put_back" : "operator.out_yes"), () => switchService(points.get(id))),
          actionButton(t("points.retire"), () => retire(points.get(id))),
        ),
      );
    if (focused) focused.querySelector("h1, button").focus();
  }

  async function read() {
    if (!POINT_ID.test(id)) return setChildren(body, emptyState("pin", t("point.unknown")));
    await refreshPoint(id);
    if (isOver) return undefined;
    setChildren(
      body,
      section(t("points.description"), {}, formPlace, smallText(t("points.file"))),
      section(t("points.service"), {}, h("div", { class: "card" }, service)),
    );
    drawForm();
    draw();
    unsubscribe = onPoints(draw);
  }

  read().catch((error) =>
    setChildren(
      body,
      emptyState("warn", error instanceof Problem && error.status === 404 ? t("point.unknown") : explain(error)),
    ),
  );
  return () => {
    isOver = true;
    unsubscribe?.();
  };
}

async function retire(point) {
  const charging = point.session_id !== null && warningNote(h("p", {}, t("points.retire_charging")));
  const content = stack(
    charging,
    h("p", {}, t("points.retire_reservations")),
    reservationList(point),
    smallText(t("points.retire_station")),
  );
  if (await confirm(t("points.retire_ask", { name: point.name }), t("points.retire"), t("cancel"), content))
    patch(point, { retired: true });
}
