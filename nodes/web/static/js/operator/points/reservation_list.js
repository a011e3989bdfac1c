// List of a point's reservations that are ahead, for operators.

import { get, Problem } from "../../core/api.js";
import { h, setChildren } from "../../core/dom.js";
import { windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";
import { zoneOf } from "../../core/zones.js";

const MOST = 500;

/** Return a list that reads the reservations of a point from its node, without the one that is being used. */
export function reservationList(point) {
  const list = h("ul", { class: "ahead", "aria-live": "polite" }, h("li", { class: "soft" }, t("ahead.loading")));
  read(point).then((lines) =>
    setChildren(
      list,
      lines.map((line) => h("li", {}, line)),
    ),
  );
  return list;
}

async function read(point) {
  try {
    const { items, missing } = await get("/v1/reservations", { point_id: point.id, active: true, limit: MOST });
    if (missing.length > 0) return [t("ahead.missing")];
    const ahead = items.filter(({ status }) => status !== "ACTIVE").sort((a, b) => a.start_ms - b.start_ms);
    return ahead.length === 0
      ? [t("ahead.none")]
      : ahead.map((each) => `${each.driver_id}: ${windowText(each.start_ms, each.end_ms, zoneOf(point))}`);
  } catch (error) {
    return [`${t("ahead.missing")} ${error instanceof Problem ? explain(error) : ""}`];
  }
}
