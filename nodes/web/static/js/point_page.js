// Operator's pages of one point: create it, correct it, retire it and bring it back.

import { Problem } from "./api.js";
import { followNodes, nodes } from "./cluster.js";
import { confirm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { moment } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { mayManage } from "./identity.js";
import { isOut, patch, switchService } from "./operator_row.js";
import { address, emptyState, pageHeader, section, tag } from "./page_parts.js";
import { pointForm } from "./point_form.js";
import { onPoints, points, refreshPoint, storePoint } from "./point_store.js";
import { explain } from "./problems.js";
import { reservationList } from "./reservation_list.js";
import { now } from "./server_time.js";
import { statusChip } from "./status.js";
import { toast } from "./toast.js";
import { zoneOf } from "./zones.js";

const POINT_ID = /^[a-z0-9-]+\.[a-z0-9-]+$/;
const back = () => [address("points"), t("page.points")];

/** Show the form for a new point; returns a function that ends the view. */
export function newPointPage(root) {
  function onSaved(point) {
    storePoint(point);
    toast(t("operator.created", { name: point.name }));
    if (form.element.isConnected) location.hash = address("points");
  }
  const form = pointForm({ nodes: () => nodes().map(({ id }) => id).filter(mayManage), onSaved });
  setChildren(root, pageHeader({ title: t("operator.new"), back: back() }), form.element);
  return followNodes(form.offer);
}

/** Show a point; returns a function that ends the view. */
export function pointPage(root, id) {
  let isOver = false;
  let look = null;
  let unsubscribe = null;
  const head = h("div", {}, pageHeader({ title: points.get(id)?.name ?? id, back: back() }));
  const body = h("div", { class: "stack point-page" }, h("p", { class: "skeleton" }));
  const formPlace = h("div", {});
  const service = h("div", { class: "body" });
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
    if (point === undefined || present === look) return;
    look = present;
    const focused = root.contains(document.activeElement) && [head, service].find((part) => part.contains(document.activeElement));
    const links = [h("a", { class: "button", href: address("charges", null, { point: id }) }, t("page.charges")), h("a", { class: "button", href: `#/point/${id}` }, t("points.as_driver"))];
    setChildren(head, pageHeader({ title: point.name, lead: h("span", { class: "line" }, id, point.retired_ms ? tag(t("points.is_retired"), "bad") : statusChip(point.status)), back: back(), actions: links }));
    const button = (text, onclick) => h("button", { type: "button", onclick }, text);
    if (point.retired_ms) setChildren(service, h("p", {}, t("points.retired_note", { when: moment(point.retired_ms, now(), zoneOf(point)) })), h("div", { class: "buttons" }, button(t("points.restore"), () => patch(point, { retired: false }))));
    else setChildren(service, h("p", {}, t("points.service_help")), h("div", { class: "buttons" }, button(t(isOut(point) ? "points.put_back" : "operator.out_yes"), () => switchService(points.get(id))), button(t("points.retire"), () => retire(points.get(id)))));
    if (focused) focused.querySelector("h1, button").focus();
  }

  async function read() {
    if (!POINT_ID.test(id)) return setChildren(body, emptyState("pin", t("point.unknown")));
    await refreshPoint(id);
    if (isOver) return undefined;
    setChildren(body, section(t("points.description"), {}, formPlace, h("p", { class: "soft small" }, t("points.file"))), section(t("points.service"), {}, h("div", { class: "card" }, service)));
    drawForm();
    draw();
    return (unsubscribe = onPoints(draw));
  }

  read().catch((error) => setChildren(body, emptyState("warn", error instanceof Problem && error.status === 404 ? t("point.unknown") : explain(error))));
  return () => {
    isOver = true;
    unsubscribe?.();
  };
}

async function retire(point) {
  const charging = point.session_id !== null && h("div", { class: "note bad" }, icon("warn"), h("p", {}, t("points.retire_charging")));
  const content = h("div", { class: "stack" }, charging, h("p", {}, t("points.retire_reservations")), reservationList(point), h("p", { class: "soft small" }, t("points.retire_station")));
  if (await confirm(t("points.retire_ask", { name: point.name }), t("points.retire"), t("cancel"), content)) patch(point, { retired: true });
}
