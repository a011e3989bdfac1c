// A driver's tariff at a point, and what a charge will probably cost. Nodes calculate both; the page only remembers them.

import { get, query } from "./api.js";
import { setText } from "./dom.js";
import { energy, money, rate } from "./format.js";
import { language, t } from "./i18n.js";
import { driver, identity, mayUse } from "./identity.js";

const TYPICAL_WH = 40_000; // about 10 to 80 % of a car's battery
const KEPT_MS = 120_000; // a driver's group may change without an event
const FAILURE_KEPT_MS = 10_000;
const answers = new Map();

/** Return the promise of a response, which is null after a failure. Requests with the same key share it. */
function remembered(key, path) {
  if (!answers.has(key)) {
    const answer = get(path, {}, { signsIn: false }).catch(() => null);
    answer.then((data) => setTimeout(() => answers.delete(key), data === null ? FAILURE_KEPT_MS : KEPT_MS));
    answers.set(key, answer);
  }
  return answers.get(key);
}

function quotePath(point, values = {}) {
  const isDriver = !identity.authentication || ["driver", "operator"].includes(identity.role);
  return `/v1/points/${point.id}/quote${query({ ...values, driver_id: isDriver ? driver() : null })}`;
}

/** Resolve to a version of a tariff, or to null. */
export const readTariff = (id) => remembered(id, `/v1/tariffs/${id}`);

/** Show a text when it has arrived, unless another was asked for since. If `subject` has changed, show `meanwhile` until then. */
export async function showWhenKnown(element, subject, meanwhile, promise) {
  if (element.subject !== subject) setText(element, meanwhile);
  Object.assign(element, { subject, promise });
  const text = await promise;
  if (element.promise === promise) setText(element, text);
}

const offer = (point) => remembered(`${point.tariff_id} ${driver()}`, quotePath(point));

/** Resolve to whether a point is known to have no station that measures its energy. */
export async function lacksMeter(point) {
  const quote = await remembered(`meter ${point.id}`, quotePath(point));
  return quote?.has_station === false;
}

/** Show this driver's present price per kWh at a point: the public one, or their group's. */
export function showPrice(element, point) {
  const publicPrice = money(point.price_per_kwh_minor, point.currency);
  const quoted = Promise.resolve(point.tariff_id && mayUse(point) ? offer(point) : null);
  const price = quoted.then((quote) => (quote?.group ? money(quote.price_per_kwh_minor, quote.currency) : publicPrice));
  showWhenKnown(element, publicPrice, publicPrice, price);
  return element;
}

/** Resolve to the line of the tariff that this driver would get at a point. */
export async function offerLine(point) {
  if (!point.tariff_id || !mayUse(point)) return bookedLine(point);
  const quote = await offer(point);
  if (quote === null) return t("tariff.away", { rate: rateOf(point) });
  return quote.group === null
    ? tariffLine(quote)
    : t("tariff.of_group", { group: quote.group, line: tariffLine(quote) });
}

/** Resolve to the line of the tariff by which a reservation or a session is priced. */
export async function bookedLine(item) {
  if (!item.tariff_id) return rateOf(item);
  const version = await readTariff(item.tariff_id);
  return version === null ? t("tariff.away", { rate: rateOf(item) }) : tariffLine(version);
}

const rateOf = (item) => rate(item.price_per_kwh_minor, item.currency);

/**
 * Resolve to the probable charge in a window, at the point's full power: `{currency, energy_wh, cost_minor,
 * staying_cost_minor}`, or null. Without `startMs` it begins now, without a reservation.
 */
export async function estimate(point, startMs, lengthMs, wantedWh = TYPICAL_WH) {
  if (!point.tariff_id) {
    const energyWh = Math.min(wantedWh, (point.max_power_w * lengthMs) / 3_600_000);
    const costMinor = Math.round((energyWh * point.price_per_kwh_minor) / 1000);
    return { currency: point.currency, energy_wh: energyWh, cost_minor: costMinor, staying_cost_minor: costMinor };
  }
  if (!mayUse(point)) return null;
  const path = quotePath(point, {
    start_ms: startMs,
    duration_s: Math.ceil(lengthMs / 1000),
    energy_wh: wantedWh,
    reserved: startMs !== null,
  });
  return remembered(`${point.tariff_id} ${path}`, path);
}

/** Resolve to the sum of estimates as text; one sum for each currency. */
export async function estimateText(...promises) {
  const all = await Promise.all(promises);
  if (all.includes(null)) return t("estimate.away");
  const total = (name, quotes = all) => quotes.reduce((sum, each) => sum + each[name], 0);
  const costs = (name) =>
    [...new Set(all.map(({ currency }) => currency))]
      .map((code) =>
        money(
          total(
            name,
            all.filter(({ currency }) => currency === code),
          ),
          code,
        ),
      )
      .join(" + ");
  const probable = t("estimate.probable", { cost: costs("cost_minor"), energy: energy(total("energy_wh")) });
  return total("staying_cost_minor") > total("cost_minor")
    ? `${probable} ${t("estimate.staying", { cost: costs("staying_cost_minor") })}`
    : probable;
}

/** Return the line of a tariff or quote in the page's language. */
export const tariffLine = ({ summary }) => summary.lines[language().slice(0, 2)];
