// All charges of the driver, month by month, with each month's totals.

import { get, missingNodes } from "../../core/api.js";
import {
  amounts,
  chargeList,
  costOf,
  dateTime,
  energyOf,
  monthOf,
  monthSpan,
  pointName,
  stateTag,
  sum,
} from "../../core/charge_parts.js";
import { h, keyed, setChildren, setText, softText } from "../../core/dom.js";
import { exportButton } from "../../core/driver_export.js";
import { capital, energy } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { emptyState } from "../../core/icons.js";
import { driver, onIdentity } from "../../core/identity.js";
import { olderButton, pageHeader, statusNote } from "../../core/page_parts.js";
import { zoneAt } from "../../core/point_store.js";
import { now } from "../../core/server_time.js";

const summary = (totals) =>
  [t("charges.n", { n: sum(totals, "charges") }), energy(sum(totals, "energy_wh")), amounts(totals)].join(" · ");

export function view(root) {
  const list = chargeList();
  const status = statusNote();
  const total = softText();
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
      empty,
      months,
      older,
      exporting,
    ),
  );

  async function read() {
    months.replaceChildren();
    exporting.hidden = driver() === "";
    setText(total, driver() === "" ? t("mine.nobody") : "");
    try {
      if (driver() !== "" && (await list.first({ driver_id: driver() }))) draw();
    } catch (error) {
      status.failed(error);
    }
  }

  function draw() {
    const byMonth = new Map();
    for (const charge of list.items) {
      const month = monthOf(charge.ended_ms ?? now());
      byMonth.set(month, [...(byMonth.get(month) ?? []), charge]);
    }
    status.missing(list.missing);
    empty.hidden = list.items.length > 0;
    older.hidden = list.cursor === null;
    setText(total, empty.hidden ? t("charges.in_all", { summary: summary(list.totals) }) : "");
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
    const name = capital(new Date(span.from_ms).toLocaleDateString(language(), { month: "long", year: "numeric" }));
    return h(
      "section",
      { class: "charge-month" },
      h("div", { class: "split" }, h("h2", {}, name), line),
      h("ul", { class: "points past-list" }),
    );
  }

  read();
  return onIdentity(read);
}

function newRow(charge) {
  const href = charge.bill_id !== null ? `#/receipt/${charge.bill_id}` : charge.status === "running" ? "#/mine" : null;
  const what = h(
    "span",
    { class: "what" },
    h("strong", {}, pointName(charge)),
    h("small", {}, dateTime(charge.started_ms, zoneAt(charge.point_id))),
  );
  const cost = h(
    "span",
    { class: "when" },
    h("b", { class: "charge-cost" }, stateTag(charge), costOf(charge)),
    h("small", {}, energyOf(charge), charge.bill_id !== null && [" · ", h("u", {}, t("receipt.title"))]),
  );
  return h("li", {}, h("a", { class: "past row", href }, what, cost));
}
