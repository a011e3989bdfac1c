// List of a point's reservations that are ahead, for operators.

import { h } from "preact";
import { Problem } from "../../core/api.js";
import { joinWords, windowText } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";
import { useGet } from "../../core/ui/hooks.js";
import { zoneOf } from "../../core/zones.js";

const MOST = 500;

/** The reservations of a point, without the one that is being used. */
export function ReservationList({ point }) {
  const reading = useGet("/v1/reservations", { point_id: point.id, active: true, limit: MOST });
  const look = reading.state === "loading" ? "soft" : null;
  const items = linesOf(reading, zoneOf(point)).map((line) => h("li", { class: look }, line));
  return h("ul", { class: "ahead", "aria-live": "polite" }, items);
}

function linesOf({ state, data, error }, zone) {
  if (state === "loading") return [t("ahead.loading")];
  if (state !== "whole") return [joinWords([t("ahead.missing"), error instanceof Problem && explain(error)])];
  const ahead = data.items.filter(({ status }) => status !== "ACTIVE").sort((a, b) => a.start_ms - b.start_ms);
  if (ahead.length === 0) return [t("ahead.none")];
  return ahead.map((each) => `${each.driver_id}: ${windowText(each.start_ms, each.end_ms, zone)}`);
}
