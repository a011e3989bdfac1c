// A driver's tariff at a point, and what a charge will probably cost. Nodes calculate both; the page only remembers them.

import { get, query } from "./api.js";
import { energy, money, rate } from "./format.js";
import { language, t } from "./i18n.js";
import { driver, identity, mayUse } from "./identity.js";
import { useRead } from "./ui/hooks.js";

const TYPICAL_WH = 40_000; // about 10 to 80 % of a car's battery
const KEPT_MS = 120_000; // a driver's group may change without an event
const FAILURE_KEPT_MS = 10_000;
const answers = new Map(); // by key: {promise, value, untilMs}

/** Return the promise of a response, which is null after a failure. Requests with the same key share it. */
function remembered(key, path) {
  if (!answers.has(key)) answers.set(key, { untilMs: 0 });
  const answer = answers.get(key);
  async function read() {
    answer.untilMs = Infinity;
    answer.value = await get(path, {}, { signsIn: false }).catch(() => null);
    answer.untilMs = Date.now() + (answer.value === null ? FAILURE_KEPT_MS : KEPT_MS);
    return answer.value;
  }
  if (answer.untilMs <= Date.now()) answer.promise = read();
  return answer.promise;
}

/**
 * Return a remembered response: undefined until it is read, and null after a failure. A falsy key reads nothing. The
 * response outlasts its views, so that a list to which the user returns has its former height at once.
 */
function useRemembered(key, pathOf) {
  useRead(key && ["remembered", key], () => remembered(key, pathOf()));
  return answers.get(key)?.value;
}

function quotePath(point, values = {}) {
  const isDriver = !identity.authentication || ["driver", "operator"].includes(identity.role);
  return `/v1/points/${point.id}/quote${query({ ...values, driver_id: isDriver ? driver() : null })}`;
}

/** Resolve to a version of a tariff, or to null. */
export const readTariff = (id) => remembered(id, `/v1/tariffs/${id}`);

/** Return a version of a tariff, as `useRemembered` does. */
export const useTariff = (id) => useRemembered(id, () => `/v1/tariffs/${id}`);

/** Return whether a point is known to have no station that measures its energy. */
export function useLacksMeter(point) {
  const quote = useRemembered(mayUse(point) && `meter ${point.id}`, () => quotePath(point));
  return quote?.has_station === false;
}

function useQuote(point) {
  const isQuoted = point?.tariff_id && mayUse(point);
  return useRemembered(isQuoted && `${point.tariff_id} ${driver()}`, () => quotePath(point));
}

/** Return this driver's present price per kWh at a point: the public one, or their group's. */
export function usePrice(point) {
  const quote = useQuote(point);
  const { price_per_kwh_minor: minor, currency } = quote?.group ? quote : point;
  return money(minor, currency);
}

/** Return the line of the tariff that this driver would get at a point; empty until both are known. */
export function useOfferLine(point) {
  const quote = useQuote(point);
  const version = useTariff(point && !mayUse(point) && point.tariff_id);
  if (point === undefined) return "";
  const line = lineOf(point, mayUse(point) ? quote : version);
  return quote?.group ? t("tariff.of_group", { group: quote.group, line }) : line;
}

/** Return the line of the tariff by which a reservation or a session is priced; empty until it is known. */
export const useBookedLine = (booking) => lineOf(booking, useTariff(booking.tariff_id));

/** Resolve to the line of the tariff by which a reservation or a session is priced. */
export const bookedLine = async (booking) =>
  lineOf(booking, booking.tariff_id && (await readTariff(booking.tariff_id)));

/** Return the line of a point or a booking. `tariff` is its tariff or quote, as `useRemembered` returns it. */
function lineOf(item, tariff) {
  const plainRate = rate(item.price_per_kwh_minor, item.currency);
  if (!item.tariff_id) return plainRate;
  if (tariff === undefined) return "";
  return tariff === null ? t("tariff.away", { rate: plainRate }) : tariffLine(tariff);
}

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

/**
 * Return the `estimateText` of charges, each `{point, startMs, lengthMs, wantedWh}` as for `estimate`. A point may be
 * undefined. Falsy charges read nothing.
 */
export function useEstimateText(charges) {
  const termsOf = (point) => point && [point.id, point.tariff_id, point.price_per_kwh_minor, point.max_power_w];
  const key = charges && ["estimate", driver(), charges.map(({ point, ...wish }) => [termsOf(point), wish])];
  const estimateOf = ({ point, startMs, lengthMs, wantedWh }) =>
    point ? estimate(point, startMs, lengthMs, wantedWh) : null;
  const { data } = useRead(key, () => Promise.all(charges.map(estimateOf)));
  return data === null ? "…" : estimateText(data);
}

/** Return the sum of estimates as text; one sum for each currency. */
export function estimateText(estimates) {
  if (estimates.includes(null)) return t("estimate.away");
  const total = (name, some = estimates) => some.reduce((sum, each) => sum + each[name], 0);
  const currencies = [...new Set(estimates.map(({ currency }) => currency))];
  const inCurrency = (code) => estimates.filter(({ currency }) => currency === code);
  const costs = (name) => currencies.map((code) => money(total(name, inCurrency(code)), code)).join(" + ");
  const probable = t("estimate.probable", { cost: costs("cost_minor"), energy: energy(total("energy_wh")) });
  return total("staying_cost_minor") > total("cost_minor")
    ? `${probable} ${t("estimate.staying", { cost: costs("staying_cost_minor") })}`
    : probable;
}

/** Return the line of a tariff or quote in the page's language. */
export const tariffLine = ({ summary }) => summary.lines[language().slice(0, 2)];
