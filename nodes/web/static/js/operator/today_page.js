// The operator's first page: what needs attention, who is charging, and the figures of today and this month.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { address } from "../core/address.js";
import { capital, duration, energy, moment, money } from "../core/format.js";
import { language, t } from "../core/i18n.js";
import { addStyles } from "../core/page.js";
import { nameOfPoint, points } from "../core/point_store.js";
import { refreshSoon } from "../core/responses.js";
import { now } from "../core/server_time.js";
import { DataTable, tableColumn } from "../core/ui/data_table.js";
import { actionButton, buttonLink, cardBody, linkTo } from "../core/ui/elements.js";
import { useGet, useShowMore } from "../core/ui/hooks.js";
import { icon } from "../core/ui/icons.js";
import { PageHeader, Section, statusNote, tag, twoLines } from "../core/ui/page_parts.js";
import { AlertList } from "./alerts/alert_list.js";
import { StopButton } from "./billing/stop_charge.js";
import { useCompany } from "./parts/company_filter.js";
import { FiguresSection, useFigures } from "./today_figures.js";

await addStyles("today.css");

const RUNNING_MS = 5_000;
const BUSY_MS = 3_000; // at least between two reads that charges cause by beginning or ending
const ROWS_FIRST = 8;
const ROWS_MOST = 200;

const basisText = (...children) => h("p", { class: "soft small today-basis" }, children);

/** The page. */
export function View() {
  const company = useCompany();
  const running = useGet(
    "/v1/charges",
    { ...company.query, running: true, totals: false, limit: ROWS_MOST },
    RUNNING_MS,
  );
  const day = useFigures("day", company.query);
  const month = useFigures("month", company.query);
  const ownPoints = points.all().filter(({ node }) => company.nodes.includes(node));
  const sessionIds = ownPoints.flatMap(({ session_id: id }) => id ?? []);
  useRefreshOnChange(`${ownPoints.length} ${sessionIds}`);

  const hasPoints = !points.isLoaded || ownPoints.length > 0;
  const isUnused = month.state === "whole" && isIdle(month.data);
  const hasFigures = hasPoints || (month.data !== null && !isUnused);
  const dayMs = day.data?.current.from_ms ?? now(); // the date is that of the figures
  const date = new Date(dayMs).toLocaleDateString(language(), {
    weekday: "long",
    day: "numeric",
    month: "long",
    timeZone: day.data?.time_zone,
  });
  const share = points.isLoaded && t("today.in_use", { used: sessionIds.length, n: ownPoints.length });
  const zone = (day.data ?? month.data)?.time_zone.replaceAll("_", " ");
  return [
    h(PageHeader, { title: t("page.today"), lead: capital(date), actions: company.choice }),
    statusNote([running, day, month]),
    isUnused && sessionIds.length === 0 && h(FirstSteps, { hasPoints }),
    h("div", {}, h(AlertList)),
    hasFigures && [
      h(RunningCharges, { running, share }),
      h(FiguresSection, { period: "day", figures: day.data }),
      h(FiguresSection, { period: "month", figures: month.data }),
      zone && basisText(t("today.basis", { zone })),
    ],
  ];
}

/** Whether nobody has charged or paid in a period, nor in the period before. */
const isIdle = ({ current, previous }) =>
  [...current.steps, ...previous.steps].every((step) => step.occupied_ms === 0 && step.revenue.length === 0);

/** Read the page's responses again when a text changes, but not more often than a busy network can afford. */
function useRefreshOnChange(text) {
  const refreshedMs = useRef(null);
  useLayoutEffect(() => {
    function refresh() {
      refreshedMs.current = Date.now();
      refreshSoon();
    }
    const isDue = refreshedMs.current !== null && !document.hidden; // the first text is no change
    const timer = isDue && setTimeout(refresh, Math.max(0, refreshedMs.current + BUSY_MS - Date.now()));
    refreshedMs.current ??= 0;
    return () => clearTimeout(timer);
  }, [text]);
}

const nameOf = (charge) => charge.point_name ?? nameOfPoint(charge.point_id);

/** The charges that are running, newest first. `share` says how many points are in use. */
function RunningCharges({ running, share }) {
  const { count, showMore } = useShowMore(ROWS_FIRST, ROWS_MOST);
  const charges = running.data?.items ?? [];
  const soFar = (charge) => twoLines(energy(charge.energy_wh), money(charge.cost_minor, charge.currency));
  const table = h(DataTable, {
    label: t("today.running"),
    items: charges.slice(0, count),
    state: running.state,
    keyOf: ({ session_id: id }) => id,
    href: ({ session_id: id }) => address("charges", id),
    empty: t("today.nobody"),
    columns: [
      tableColumn("today.point", (charge) => twoLines(nameOf(charge), charge.point_id)),
      tableColumn("today.driver", ({ driver_id: name }) => linkTo(address("drivers", name), name)),
      tableColumn("today.since", ({ started_ms: ms }) => twoLines(duration(now() - ms), moment(ms))),
      tableColumn("today.so_far", soFar, { numeric: true }),
      { label: "", wide: true, cell: chargeActions },
    ],
  });
  const hiddenCount = charges.length - count;
  const more = hiddenCount > 0 && actionButton(t("today.more", { count: hiddenCount }), showMore, { class: "older" });
  return h(Section, { title: t("today.running"), actions: h("span", { class: "soft" }, share) }, table, more);
}

function chargeActions(charge) {
  const label = t("stop.of", { driver: charge.driver_id, point: nameOf(charge) });
  return h(
    "span",
    { class: "today-actions" },
    points.get(charge.point_id)?.station_state === "OFFLINE" && tag(t("today.offline"), "warn"),
    charge.ended_ms === null
      ? h(StopButton, { sessionId: charge.session_id, label })
      : tag(t("charge.stop_pending"), "bad"),
  );
}

/** What to do in a network at which nobody has charged lately. */
function FirstSteps({ hasPoints }) {
  const nextStep = hasPoints ? "station" : "point";
  function step(name, mark, href) {
    const number = h("span", { class: "today-step", "aria-hidden": "true" }, mark);
    const link = buttonLink(href, t(`today.first_${name}`), name === nextStep ? "primary" : "");
    return h("li", { class: "card" }, cardBody(number, h("p", {}, t(`today.first_${name}_why`)), link));
  }
  const steps = [
    step("point", hasPoints ? icon("check") : "1", address("points", "new")),
    step("station", "2", address("stations")),
    step("driver", "3", address("drivers")),
  ];
  const companyLink = linkTo(address("points"), t("today.first_company"));
  return h(
    Section,
    { title: t("today.first") },
    h("ol", { class: "today-figures today-steps" }, steps),
    h("p", { class: "soft today-basis" }, companyLink, " ", t("today.first_company_why")),
  );
}
