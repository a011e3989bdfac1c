// The question before a request that may book a dearer point than the point whose price the form shows.

import { estimate, estimateText } from "../core/estimate.js";
import { t } from "../core/i18n.js";
import { isUnusable } from "../core/point_facts.js";
import { confirm } from "../core/ui/dialog.js";
import { pointsLike } from "./site_calendar.js";

/** Return one point for each other price among the points like `point`. */
export function otherPrices(point) {
  const priceKey = (each) => `${each.tariff_id} ${each.price_per_kwh_minor} ${each.max_power_w}`;
  const others = pointsLike(point).filter((other) => !isUnusable(other) && priceKey(other) !== priceKey(point));
  return [...new Map(others.map((other) => [priceKey(other), other])).values()];
}

/** Resolve to whether any point like `point` may be booked: none is dearer, or the driver agrees, which calls `onAgreed`. */
export async function acceptsAnyPoint(point, startMs, lengthMs, wantedWh, onAgreed = () => {}) {
  const [shown, ...quotes] = await Promise.all(
    [point, ...otherPrices(point)].map((each) => estimate(each, startMs, lengthMs, wantedWh)),
  );
  const costOf = (quote) => quote?.cost_minor ?? Number.MAX_SAFE_INTEGER; // an unknown price may be the highest
  const [dearest] = quotes.sort((a, b) => costOf(b) - costOf(a));
  if (dearest === undefined || costOf(dearest) <= (shown?.cost_minor ?? 0)) return true;
  const question = t("place.dearer", { site: point.site_name, name: point.name, cost: estimateText([dearest]) });
  const agrees = await confirm(question, t("place.dearer_yes"));
  if (agrees) onAgreed();
  return agrees;
}
