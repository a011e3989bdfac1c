"""Profitability of sites: the revenue and the costs of a run, scaled to a year."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import fsum, inf, log1p
from operator import itemgetter

from sim.measure.billing import KINDS, Sale, sales_of
from sim.measure.databases import NodeDatabase
from sim.measure.load_samples import arrivals_end_s
from sim.measure.recording import Recording
from sim.measure.site_power.balance.meter import Bill, Meter
from sim.measure.site_power.power import site_logs
from sim.measure.site_power.site_log import SiteLog
from sim.measure.site_power.year import YEAR_DAYS, YEAR_S, Year, year_of
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.site_power.economics import PAYBACK, PerCharger, amount_of
from sim.scenario.site_power.sites import Site

_PHASES = 3


@dataclass(frozen=True, slots=True)
class SiteEconomics:
    """A site's revenue and costs in a year, without tax.

    An amount that the scenario doesn't give is None, and is left out of the margin.
    """

    site: str
    currency: str
    measured_s: float
    """The simulated time that stands for the year."""
    year_factor: float
    """The energy sold in a year, divided by the energy sold in the measured time."""
    energy_per_day_wh: int
    """Energy sold per day."""
    revenue_per_year_minor: int
    revenue_by_kind_minor: dict[str, int]
    tax_per_year_minor: int
    """Tax that drivers pay on top of the revenue."""
    energy_cost_per_year_minor: int | None
    """Yearly cost of the chargers' energy.

    Like the demand charge, this is the amount that the chargers add to the site's bill without a battery's help.
    """
    billed_peak_w: int
    """The highest quarter of an hour at the meter, without a battery, and with losses as far as the connection allows."""
    demand_charge_per_year_minor: int | None
    fixed_costs_per_year_minor: int | None
    charger_costs_per_year_minor: int | None
    revenue_share_per_year_minor: int | None
    margin_per_year_minor: int
    connection_w: int
    fixed_investment_minor: int | None
    charger_investment_minor: int | None
    connection_investment_minor: int | None
    investment_minor: int | None
    payback_years: float | None
    """Years until the investment is paid back. None if the site never pays back, or there is no investment."""
    break_even_per_day_wh: int | None
    """Energy sold per day at which the margin is 0, with the same peak.

    None if a kWh earns nothing, or no energy was sold.
    """
    battery_investment_minor: int | None = None
    battery_renewal_per_year_minor: int | None = None
    """Amount to put aside each year, with interest, to buy the battery again at the end of its life."""
    interest_per_year_minor: int | None = None
    """Yearly interest on the whole investment, as in the first year."""
    battery_saving_per_year_minor: int | None = None
    """Yearly amount by which the battery lowers the site's whole bill, including the building's part."""


def years_to_pay_back(investment: float, margin_per_year: float, interest_per_year: float = 0.0) -> float:
    """Return after how many years the margins have repaid the investment with its interest; infinity: never."""
    if margin_per_year <= interest_per_year:
        return inf
    if not interest_per_year:
        return investment / margin_per_year
    return -log1p(-interest_per_year / margin_per_year) / log1p(interest_per_year / investment)


def annuity(investment: float, years: float, interest_per_year: float = 0.0) -> float:
    """Return the yearly margin that pays an investment back in ``years``."""
    if not interest_per_year:
        return investment / years
    return float(interest_per_year / (1 - (1 + interest_per_year / investment) ** -years))


def total_of(name: str, sites: Sequence[SiteEconomics]) -> float | None:
    """Return a figure of ``OF_ECONOMICS`` for several sites together, or None if any site lacks the figure."""
    if name == PAYBACK:
        investment = total_of("investment_minor", sites)
        margin = total_of("margin_per_year_minor", sites)
        interest = sum(site.interest_per_year_minor or 0 for site in sites)
        return None if investment is None or margin is None else years_to_pay_back(investment, margin, interest)
    if name == "interest_per_year_minor" and any(site.interest_per_year_minor for site in sites):
        return float(sum(site.interest_per_year_minor or 0 for site in sites))
    values = [getattr(site, name) for site in sites]
    return None if not values or None in values else float(sum(values))


def sites_economics(
    scenario: Scenario,
    recording: Recording,
    databases: Sequence[NodeDatabase],
    power: Sequence[Json],
    from_s: float = 0.0,
) -> list[SiteEconomics]:
    """Return the yearly figures of each site with ``economics``, from the charges begun after the warm-up
    (``from_s``).

    The list is empty if the run gives no year for one of the sites, because sums would lack that site.
    """
    sites = [site for site in scenario.network.sites if site.economics is not None]
    until_s = arrivals_end_s(scenario, recording)
    if not sites or until_s <= from_s or recording.begin.mode == "remote":
        return []
    logs = {log.name: log for log in site_logs(scenario, power)}
    sales = list(sales_of(databases))
    years = [(site, year_of(logs[site.name], from_s, until_s)) for site in sites if site.name in logs]
    if any(year.gap for _, year in years):
        return []
    return [_economics_of(site, logs[site.name], sales, year) for site, year in years]


def _weighted_sales(log: SiteLog, sales: Sequence[Sale], year: Year) -> Iterator[tuple[float, Sale]]:
    """Yield each sale of a site, after the number of times that a year has the sale's visit."""
    by_point = defaultdict(list)
    for visit in sorted(filter(year.weight_of, log.visits), key=itemgetter("unplugged_s")):
        by_point[visit["point"]].append(visit)
    for sale in sales:
        at_s = (sale.from_ms - log.start_ms) / 1000
        if sale.point_id in log.site["points"] and year.counts(at_s):
            visits = by_point[sale.point_id]
            at = bisect_right(visits, at_s + 1, key=itemgetter("unplugged_s"))  # a sale's time is rounded
            yield year.weight_of(visits[at]) if at < len(visits) else year.weight_at(at_s), sale


def _economics_of(site: Site, log: SiteLog, sales: Sequence[Sale], year: Year) -> SiteEconomics:
    economics = site.economics
    assert economics is not None
    points: dict[str, int] = log.site["points"]
    measured_s = year.until_s - year.from_s

    own = list(_weighted_sales(log, sales, year))
    by_kind = {
        kind: round(fsum(weight * sale.kinds[kind][0] for weight, sale in own if kind in sale.kinds)) for kind in KINDS
    }
    revenue = sum(by_kind.values())
    charges = [(year.weight_of(visit), fsum(segment[4] for segment in visit["segments"])) for visit in log.visits]
    sold_wh = fsum(energy_wh for weight, energy_wh in charges if weight)
    per_year_wh = fsum(weight * energy_wh for weight, energy_wh in charges)
    factor = per_year_wh / sold_wh if sold_wh else YEAR_S / measured_s

    meter = Meter(log, log.segments, year.from_s)
    connection_w = _connection_w(site, points)
    before = meter.bill(meter.others_w)
    battery = log.power.storage
    bought_w, bill = _with_losses(meter, meter.grid_w, connection_w)
    without_battery_w, without_battery = _with_losses(meter, meter.without_battery_w, connection_w)
    battery_saving = None
    if battery is not None and (bill.total_minor or without_battery.total_minor):
        of_peak = meter.demand_charge_per_year_minor(without_battery) - meter.demand_charge_per_year_minor(bill)
        battery_saving = round(year.battery_minor(meter, bought_w, without_battery_w) + of_peak)
    has_prices = bool(log.prices) or economics.energy_price_per_kwh is not None

    def minor(amount: float | None) -> int | None:
        return None if amount is None else log.minor(amount)

    investment = economics.investment
    yearly = economics.yearly_costs
    energy = round(year.vehicles_minor(meter, log.visits, without_battery_w)) if has_prices else None
    demand_minor = meter.demand_charge_per_year_minor(without_battery) - meter.demand_charge_per_year_minor(before)
    demand = None if log.demand_charge_per_kw is None else round(demand_minor)
    rate = economics.interest_rate or 0.0
    of_battery = renewal = None
    if battery is not None:
        of_battery = minor(_times(battery.price_per_kwh, battery.capacity_wh / 1000))
        if of_battery is not None and battery.life_years is not None:
            renewal = round(annuity(of_battery, battery.life_years, rate * of_battery) - rate * of_battery)
    fixed = minor(yearly.fixed)
    of_chargers = minor(_of_chargers(yearly.per_charger, points))
    fees = None if yearly.revenue_share is None else round(yearly.revenue_share * revenue)
    contribution = revenue - (energy or 0) - (fees or 0)
    standing = sum(filter(None, (demand, fixed, of_chargers, renewal))) - (battery_saving or 0)
    parts = (
        minor(investment.fixed),
        minor(_of_chargers(investment.per_charger, points)),
        minor(_times(investment.per_kw, connection_w / 1000)),
        of_battery,
    )
    invested = None if set(parts) == {None} else sum(part or 0 for part in parts)
    interest = None if invested is None or not rate else round(rate * invested)
    margin = contribution - standing
    per_day_wh = per_year_wh / YEAR_DAYS
    years = inf if invested is None else years_to_pay_back(invested, margin, interest or 0)
    return SiteEconomics(
        site=site.name,
        currency=log.currency,
        measured_s=measured_s,
        year_factor=round(factor, 6),
        energy_per_day_wh=round(per_day_wh),
        revenue_per_year_minor=revenue,
        revenue_by_kind_minor=by_kind,
        tax_per_year_minor=round(fsum(weight * (sale.gross_minor - sale.net_minor) for weight, sale in own)),
        energy_cost_per_year_minor=energy,
        billed_peak_w=max(without_battery.peaks_w.values()),
        demand_charge_per_year_minor=demand,
        fixed_costs_per_year_minor=fixed,
        charger_costs_per_year_minor=of_chargers,
        revenue_share_per_year_minor=fees,
        margin_per_year_minor=margin,
        connection_w=connection_w,
        fixed_investment_minor=parts[0],
        charger_investment_minor=parts[1],
        connection_investment_minor=parts[2],
        investment_minor=invested,
        payback_years=None if years == inf else round(years, 4),
        break_even_per_day_wh=round(per_day_wh * standing / contribution) if contribution > 0 and sold_wh else None,
        battery_investment_minor=of_battery,
        battery_renewal_per_year_minor=renewal,
        interest_per_year_minor=interest,
        battery_saving_per_year_minor=battery_saving,
    )


def _with_losses(meter: Meter, grid_w: Sequence[float], connection_w: int) -> tuple[Sequence[float], Bill]:
    """Return the grid power and the bill if the chargers' losses are bought on top.

    Losses slow no charge, so the peak is capped at the connection.
    """
    metered = meter.bill(grid_w)
    economics = meter.log.economics
    if economics is None or not economics.loss_share:
        return grid_w, metered
    lost_per_sold = 1 / (1 - economics.loss_share) - 1
    bought_w = [grid + lost_per_sold * sold for grid, sold in zip(grid_w, meter.chargers_w, strict=True)]
    most_w = max(connection_w, *metered.peaks_w.values()) if meter.log.power.has_limit else inf
    return bought_w, meter.bill(bought_w, most_w)


def _connection_w(site: Site, points: dict[str, int]) -> int:
    power = site.power
    if power is not None and power.limit_a is not None:
        return _PHASES * power.limit_a * power.voltage_v
    return sum(points.values()) if power is None or power.limit_w is None else power.limit_w


def _of_chargers(per_charger: PerCharger | None, points: dict[str, int]) -> float | None:
    """Return the sum over the chargers. A run with a power that has no amount was refused at its start."""
    return None if per_charger is None else _sum(*(amount_of(per_charger, power_w) for power_w in points.values()))


def _times(price: float | None, quantity: float) -> float | None:
    return None if price is None else price * quantity


def _sum(*amounts: float | None) -> float | None:
    """Return the sum of the amounts that aren't None, or None if all are."""
    given = [amount for amount in amounts if amount is not None]
    return fsum(given) if given else None
