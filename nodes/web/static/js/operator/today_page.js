// The operator's first page: what needs attention, who is charging, and the figures of today and this month.

import { get } from "../core/api.js";
import { actionButton, cardBody, elementsOf, h, linkTo, setChildren, setText } from "../core/dom.js";
import { capital, duration, energy, moment, money } from "../core/format.js";
import { language, t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { addStyles } from "../core/lazy_view.js";
import {
  address,
  dataTable,
  pageHeader,
  poll,
  section,
  statusNote,
  tableColumn,
  tag,
  twoLines,
} from "../core/page_parts.js";
import { nameOfPoint, onPoints, points } from "../core/point_store.js";
import { now } from "../core/server_time.js";
import { alertList } from "./alerts/alert_list.js";
import { stopButton } from "./billing/stop_charge.js";
import { companyFilter } from "./company_filter.js";
import { figuresSection, readFigures } from "./today_figures.js";

await addStyles("today.css");

const RUNNING_MS = 5_000;
const FIGURES_MS = 60_000;
const BUSY_MS = 3_000; // at least between two reads that charges cause by beginning or ending
const ROWS_FIRST = 8;
const ROWS_MOST = 200;
const PERIODS = ["day", "month"];

/** Show the page; returns a function that ends it. */
export function view(root) {
  const company = companyFilter(() => {
    readRunning();
    readAllFigures();
  });
  const ownPoints = () => points.all().filter(({ node }) => company.nodes().includes(node));
  const runningIds = () => ownPoints().flatMap(({ session_id: id }) => id ?? []);
  const signature = () => `${ownPoints().length} ${runningIds()}`;
  const note = statusNote();
  const alerts = h("div", {});
  const start = firstSteps();
  const running = runningSection(() => refresh());
  const figures = PERIODS.map(figuresSection);
  const basis = h("p", { class: "soft small today-basis" });
  const results = { running: null, day: null, month: null }; // each a response or an error
  const date = h("span", {});
  const dateFormat = new Intl.DateTimeFormat(language(), { weekday: "long", day: "numeric", month: "long" });
  const parts = [running.element, ...elementsOf(figures), basis];
  setChildren(
    root,
    pageHeader({ title: t("page.today"), lead: date, actions: [company.element] }),
    note.element,
    start.element,
    alerts,
    parts,
  );

  let month = null;
  let timer = null;
  let readMs = 0;
  let knownIds = signature();
  let isOver = false;

  /** Read one part. If that fails, the page keeps what it has, and says so. */
  async function read(name, request, show) {
    const asked = String(company.nodes());
    const result = await request.catch((error) => error);
    if (isOver || asked !== String(company.nodes())) return;
    results[name] = result;
    if (!(result instanceof Error)) show(result);
    const failure = Object.values(results).find((each) => each instanceof Error);
    if (failure !== undefined) note.failed(failure);
    else
      note.missing(
        [...new Set(Object.values(results).flatMap((each) => each?.missing.map(({ node }) => node) ?? []))].sort(),
      );
    draw();
  }

  const readRunning = () =>
    read(
      "running",
      get("/v1/charges", { ...company.query(), running: true, totals: false, limit: ROWS_MOST }),
      ({ items }) => running.show(items),
    );
  const readAllFigures = () =>
    Promise.all(
      PERIODS.map((period, at) =>
        read(period, readFigures(period, company.query()), (found) => {
          figures[at].show(found);
          setText(basis, t("today.basis", { zone: found.time_zone.replaceAll("_", " ") }));
          if (period === "month") month = found;
        }),
      ),
    );

  function refresh() {
    timer ??= setTimeout(
      () => {
        [timer, readMs] = [null, Date.now()];
        readRunning();
        readAllFigures();
      },
      Math.max(0, readMs + BUSY_MS - Date.now()),
    );
  }

  function draw() {
    setText(date, capital(dateFormat.format(now())));
    const hasPoints = !points.isLoaded || ownPoints().length > 0;
    const isUnused =
      month !== null &&
      month.missing.length === 0 &&
      [...month.current.steps, ...month.previous.steps].every(
        (step) => step.occupied_ms === 0 && step.revenue.length === 0,
      );
    start.show(isUnused && runningIds().length === 0, hasPoints);
    for (const part of parts) part.hidden = !hasPoints && (month === null || isUnused);
    running.count(runningIds().length, ownPoints().length);
  }

  function onPointsChanged() {
    const ids = signature();
    if (ids !== knownIds && !document.hidden) refresh();
    knownIds = ids;
    draw();
  }

  draw();
  const ends = [
    company.end,
    alertList(alerts),
    poll(readRunning, RUNNING_MS),
    poll(readAllFigures, FIGURES_MS),
    onPoints(onPointsChanged),
    ...figures.map(({ end }) => end),
  ];
  return () => {
    isOver = true;
    clearTimeout(timer);
    for (const end of ends) end();
  };
}

/** Return `{element, show(charges), count(used, all)}`: the charges that are running, newest first. */
function runningSection(onStopped) {
  let charges = [];
  let rows = ROWS_FIRST;
  const stopped = new Set(); // a response that was under way may still have them
  const nameOf = (charge) => charge.point_name ?? nameOfPoint(charge.point_id);
  const table = dataTable({
    label: t("today.running"),
    key: ({ session_id: id }) => id,
    href: ({ session_id: id }) => address("charges", id),
    empty: t("today.nobody"),
    columns: [
      tableColumn("today.point", (charge) => twoLines(nameOf(charge), charge.point_id)),
      tableColumn("today.driver", ({ driver_id: name }) => linkTo(address("drivers", name), name)),
      tableColumn("today.since", ({ started_ms: ms }) => twoLines(duration(now() - ms), moment(ms))),
      tableColumn(
        "today.so_far",
        (charge) => twoLines(energy(charge.energy_wh), money(charge.cost_minor, charge.currency)),
        { numeric: true },
      ),
      { label: "", wide: true, cell: actions },
    ],
  });
  const share = h("span", { class: "soft" });
  const more = actionButton(
    [],
    () => {
      rows = ROWS_MOST;
      draw();
    },
    { class: "older", hidden: true },
  );

  function actions(charge) {
    const isOffline = points.get(charge.point_id)?.station_state === "OFFLINE";
    function remove() {
      stopped.add(charge.session_id);
      draw();
      onStopped();
    }
    return h(
      "span",
      { class: "today-actions" },
      isOffline && tag(t("today.offline"), "warn"),
      charge.ended_ms === null
        ? stopButton(charge.session_id, {
            label: t("stop.of", { driver: charge.driver_id, point: nameOf(charge) }),
            onStopped: remove,
          })
        : tag(t("charge.stop_pending"), "bad"),
    );
  }

  function draw() {
    const all = charges.filter(({ session_id: id }) => !stopped.has(id));
    table.show(all.slice(0, rows));
    more.hidden = all.length <= rows;
    setText(more, t("today.more", { count: all.length - rows }));
  }

  return {
    element: section(t("today.running"), { actions: [share] }, table.element, more),
    show(items) {
      charges = items;
      draw();
    },
    count: (used, n) => setText(share, points.isLoaded ? t("today.in_use", { used, n }) : ""),
  };
}

/** Return `{element, show(isShown, hasPoints)}`: what to do in a network at which nobody has charged lately. */
function firstSteps() {
  const steps = [
    ["point", address("points", "new")],
    ["station", address("stations")],
    ["driver", address("drivers")],
  ].map(([name, href], at) =>
    h(
      "li",
      { class: "card" },
      cardBody(
        h("span", { class: "today-step", "aria-hidden": "true" }, String(at + 1)),
        h("p", {}, t(`today.first_${name}_why`)),
        h("a", { class: "button", href }, t(`today.first_${name}`)),
      ),
    ),
  );
  const company = h(
    "p",
    { class: "soft today-basis" },
    linkTo(address("points"), t("today.first_company")),
    " ",
    t("today.first_company_why"),
  );
  const element = section(t("today.first"), {}, h("ol", { class: "today-figures today-steps" }, steps), company);
  return {
    element,
    show(isShown, hasPoints) {
      element.hidden = !isShown;
      setChildren(steps[0].querySelector(".today-step"), hasPoints ? icon("check") : "1");
      for (const [at, step] of steps.entries()) {
        step.querySelector("a").classList.toggle("primary", at === Number(hasPoints));
      }
    },
  };
}
