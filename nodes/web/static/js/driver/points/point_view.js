// View of one point: status, terms, and the forms that start a charge there and reserve it.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { useLacksMeter, useOfferLine, useTariff } from "../../core/estimate.js";
import { ago, duration, joinFacts, moment, power, rate } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { isOperator, mayManage, mayUse } from "../../core/identity.js";
import { directionsTo } from "../../core/outside_links.js";
import { points, refreshPoint } from "../../core/point_store.js";
import { connectorName } from "../../core/point_text.js";
import { explain } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { shown } from "../../core/status.js";
import { definition, emptyText, softText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { backLink, icon } from "../../core/ui/icons.js";
import { useModule } from "../../core/ui/lazy_view.js";
import { statusChip } from "../../core/ui/status_marks.js";
import { zoneOf } from "../../core/zones.js";
import { BookingForm } from "../booking_form.js";
import { OutOfService } from "./out_of_service.js";
import { PlugInForm } from "./plug_in_form.js";
import { availability } from "./point_list.js";

export function PointView({ id }) {
  const { error } = useRead(["point", id], () => refreshPoint(id), null);
  const point = points.get(id);
  function content() {
    if (error?.status === 404) return emptyText(t("point.unknown"));
    if (point !== undefined) return h(PointDetails, { point });
    return error ? emptyText(explain(error, undefined, true)) : h("p", { class: "skeleton" });
  }
  return [backLink("#/", t("point.all")), content()];
}

function PointDetails({ point }) {
  const lacksMeter = useLacksMeter(point);
  const mayReserve = !point.retired_ms && mayUse(point);
  return [
    h(PointHead, { point }),
    h(OutOfService, { point }),
    point.tariff_id && h(Tariff, { point }),
    h(PointFacts, { point }),
    lacksMeter && h("p", { class: "note" }, t("point.no_meter")),
    isOperator() && mayManage(point.node) && point.session_id && h(RunningCharge, { sessionId: point.session_id }),
    h(PlugInForm, { point }),
    mayReserve && h("div", {}, h("h2", {}, t("booking.title")), h(BookingForm, { point })),
  ];
}

function PointHead({ point }) {
  useLayoutEffect(() => {
    document.title = `${point.name} · Recarga`;
  }, [point.name]);
  const href = directionsTo(point.location);
  const outside = { class: "button directions", href, target: "_blank", rel: "noopener" };
  return h(
    "header",
    { class: "point-head" },
    h("h1", { tabindex: -1 }, point.name),
    softText(joinFacts([point.location.address, point.id])),
    h(StatusLine, { point }),
    href && h("a", outside, icon("directions"), t("point.directions")),
  );
}

function StatusLine({ point }) {
  const noShowMs = point.taken?.no_show_ms;
  const saysMoreThanStatus = availability(point) !== t(`status.${shown(point.status)}`);
  return h(
    "p",
    { class: "line" },
    statusChip(point.status),
    saysMoreThanStatus && h("span", { class: "soft" }, availability(point)),
    noShowMs && h("span", { class: "soft small" }, t("point.unused", { when: moment(noShowMs, zoneOf(point)) })),
    point.is_restricted && h("span", { class: "tag" }, t("point.restricted")),
    point.stale && h("span", { class: "tag" }, t("point.stale", { ago: ago(now() - point.as_of_ms) })),
  );
}

/** The driver's tariff, and the operator's own words about the tariff, if possible in the page's language. */
function Tariff({ point }) {
  const line = useOfferLine(point);
  const texts = useTariff(point.tariff_id)?.summary.texts ?? {};
  return [
    h("p", { class: "tariff-line" }, line || "…"),
    h("p", { class: "soft small tariff-text" }, texts[language().slice(0, 2)] ?? Object.values(texts)[0]),
  ];
}

function PointFacts({ point }) {
  const { cancel_until_s: noticeS, no_show_s: noShowS } = point.terms;
  const notice = noticeS === 0 ? t("point.cancel_any") : t("point.cancel_until", { span: duration(noticeS * 1000) });
  return h(
    "dl",
    { class: "facts" },
    definition(t("point.power"), power(point.max_power_w)),
    definition(t("point.connector"), connectorName(point)),
    definition(t(point.tariff_id ? "point.price_now" : "point.price"), rate(point.price_per_kwh_minor, point.currency)),
    definition(t("point.node"), point.company ?? point.node),
    definition(t("point.cancel"), notice),
    definition(t("point.no_show"), duration(noShowS * 1000)),
  );
}

/** The buttons with which an operator stops the point's charge. Drivers never load that code. */
function RunningCharge({ sessionId }) {
  const module = useModule(true, () => import("../../operator/billing/stop_charge.js"));
  return module && h("div", {}, h(module.OperatorsCharge, { sessionId }));
}
