// All charges of the driver, month by month, with each month's totals and statement.

import { get, missingNodes } from "../../core/api.js";
import {
  amounts,
  chargeList,
  costOf,
  dateTime,
  energyOf,
  monthFilter,
  monthName,
  monthOf,
  monthSpan,
  owedText,
  pointName,
  stateTag,
  sum,
} from "../../core/charge_parts.js";
import { cardBody, h, keyed, setChildren, setText, smallText, softText } from "../../core/dom.js";
import { downloadButton } from "../../core/download.js";
import { exportButton } from "../../core/driver_export.js";
import { endAll } from "../../core/emitter.js";
import { energy, joinFacts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState } from "../../core/icons.js";
import { driver, onIdentity } from "../../core/identity.js";
import { listReader } from "../../core/list_reader.js";
import { olderButton, pageHeader, section, statusNote } from "../../core/page_parts.js";
import { companyOf, zoneAt } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";
import { OWN_ZONE } from "../../core/zones.js";

const summary = (totals) =>
  [t("charges.n", { n: sum(totals, "charges") }), energy(sum(totals, "energy_wh")), amounts(totals)].join(" · ");

export function view(root, { query }) {
  const list = chargeList();
  const status = statusNote(companyOf);
  const total = softText();
  const statement = monthlyStatement(query, status);
  const months = h("div", { class: "charge-results" });
  const empty = h("div", { hidden: true }, emptyState("bolt", t("charges.none_yet")));
  const older = olderButton(async () => (await list.older()) && draw());
  const exporting = h("p", {}, exportButton(driver, t("export.mine")));
  setChildren(
    root,
    h(
      "div",
      { class: "page" },
      pageHeader({ title: t("charges.mine"), back: ["#/mine", t("mine.title")] }),
      total,
      status.element,
      statement.element,
      empty,
      months,
      older,
      exporting,
    ),
  );

  const reader = listReader({ key: driver, load, show, note: status });

  async function load() {
    if (driver() === "") return { missing: [] };
    await list.first({ driver_id: driver() });
    return list;
  }

  function show(found) {
    months.replaceChildren();
    exporting.hidden = driver() === "";
    for (const element of [statement.element, empty, older]) element.hidden = true;
    setText(total, driver() === "" ? t("mine.nobody") : "");
    if (found === null || driver() === "") return;
    draw();
    statement.element.hidden = list.items.length === 0;
    statement.read();
  }

  function draw() {
    const byMonth = new Map();
    for (const charge of list.items) {
      const month = monthOf(charge.ended_ms ?? now());
      byMonth.set(month, [...(byMonth.get(month) ?? []), charge]);
    }
    status.missing(list.missing);
    empty.hidden = list.items.length > 0 || list.missing.length > 0;
    older.hidden = list.cursor === null;
    setText(total, list.items.length > 0 ? t("charges.in_all", { summary: summary(list.totals) }) : "");
    keyed(
      months,
      [...byMonth],
      ([month]) => month,
      ([month]) => newMonth(month),
      (element, [, charges]) =>
        keyed(
          element.lastChild,
          charges,
          ({ id }) => id,
          newRow,
          () => {},
        ),
    );
  }

  /** Its totals are asked for, because the list may end within the month. */
  function newMonth(month) {
    const span = monthSpan(month);
    const line = softText();
    get("/v1/charges", { driver_id: driver(), ...span, limit: 1 }).then((page) => {
      setText(line, summary(page.totals));
      if (page.missing.length > 0) status.missing(missingNodes(page));
    }, status.failed);
    return h(
      "section",
      { class: "charge-month" },
      h("div", { class: "split" }, h("h2", {}, monthName(month)), line),
      h("ul", { class: "points past-list" }),
    );
  }

  reader.read();
  return endAll([reader.end, onIdentity(reader.read)]);
}

/**
 * Return `{element, read}`: the bills and credits that were issued in a month, at all companies. `/v1/statements` has the
 * same sum, but only for a driver with a token.
 */
function monthlyStatement(query, status) {
  const bar = monthFilter(query, read);
  const amount = h("strong", { class: "owed", role: "status" });
  const filters = () => ({ driver_id: driver(), ...monthSpan(bar.values().month) });
  const save = downloadButton("CSV", () => ({
    path: "/v1/bills",
    values: { ...filters(), format: "csv", time_zone: OWN_ZONE },
    name: `${t("charges.file")}_${bar.values().month}.csv`,
  }));

  function read() {
    const { month } = bar.values();
    setText(amount, "…");
    get("/v1/bills", { ...filters(), limit: 1 }).then((page) => {
      if (month === bar.values().month) setText(amount, owedText(page.totals));
      if (page.missing.length > 0) status.missing(missingNodes(page));
    }, status.failed);
  }

  const content = cardBody(
    bar.element,
    h("div", { class: "split" }, amount, save),
    smallText(t("statement.mine_basis")),
  );
  return { element: section(t("statement.mine"), {}, h("div", { class: "card" }, content)), read };
}

function newRow(charge) {
  const href = charge.bill_id !== null ? `#/receipt/${charge.bill_id}` : charge.status === "running" ? "#/mine" : null;
  const what = h(
    "span",
    { class: "what" },
    h("strong", {}, pointName(charge)),
    h(
      "small",
      {},
      joinFacts([dateTime(charge.started_ms, zoneAt(charge.point_id)), companyOf(charge.point_id.split(".")[0])]),
    ),
  );
  const cost = h(
    "span",
    { class: "when" },
    h("b", { class: "charge-cost" }, stateTag(charge), costOf(charge)),
    h("small", {}, energyOf(charge), charge.bill_id !== null && [" · ", h("u", {}, t("receipt.title"))]),
  );
  return h("li", {}, h("a", { class: "past row", href }, what, cost));
}
