"""Whether sites pay off: the revenue and the costs of a run, scaled to a year."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import timedelta
from math import fsum, inf

from sim.measure.databases import NodeDatabase
from sim.measure.load import energies_wh
from sim.measure.power import QUARTER_S, SiteLog, energy_cost, site_logs
from sim.measure.recording import Recording
from sim.measure.revenue import KINDS, Sale, sales_of
from sim.power_log import Json
from sim.scenario.economics import PAYBACK, Economics, PerCharger, amount_of
from sim.scenario.schema import Scenario
from sim.scenario.sites import Site
from sim.scenario.week import daily_periods, mean_arrivals

YEAR_DAYS = 365
DAY_S = 86_400
WEEK_S = 7 * DAY_S
_PHASES = 3


@dataclass(frozen=True, slots=True)
class SiteEconomics:
    """A year of a site, without tax. An amount is None if the scenario doesn't give it; the margin is then without it."""

    site: str
    currency: str
    measured_s: float
    """The simulated time that stands for the year."""
    year_factor: float
    """What the revenue and the energy of that time were multiplied by."""
    energy_per_day_wh: int
    """Sold."""
    revenue_per_year_minor: int
    revenue_by_kind_minor: dict[str, int]
    tax_per_year_minor: int
    """What drivers pay beside the revenue."""
    energy_cost_per_year_minor: int | None
    billed_peak_w: int
    """The highest quarter of an hour, with losses as far as the connection allows."""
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
    """None: never, or there is no investment."""
    break_even_per_day_wh: int | None
    """Sold energy at which the margin is 0, with the same peak. None: a kWh earns nothing, or none was sold."""


def years_to_pay_back(investment: float, margin_per_year: float) -> float:
    """Return the simple payback time; infinity: never."""
    return investment / margin_per_year if margin_per_year > 0 else inf


def total_of(name: str, sites: Sequence[SiteEconomics]) -> float | None:
    """Return a figure of ``OF_ECONOMICS`` for sites together. None: one of them doesn't have it."""
    if name == PAYBACK:
        investment, margin = total_of("investment_minor", sites), total_of("margin_per_year_minor", sites)
        return None if investment is None or margin is None else years_to_pay_back(investment, margin)
    values = [getattr(site, name) for site in sites]
    return None if not values or None in values else float(sum(values))


def arrivals_end_s(scenario: Scenario, recording: Recording) -> float:
    """Return when vehicles stop arriving: in a run that was aborted, its end."""
    was_cut = recording.end is None or recording.end.aborted_by is not None
    return min(scenario.time.duration_s, recording.civil_duration_s) if was_cut else scenario.time.duration_s


def sites_economics(
    scenario: Scenario,
    recording: Recording,
    databases: Sequence[NodeDatabase],
    power: Sequence[Json],
    from_s: float = 0.0,
) -> list[SiteEconomics]:
    """Return the year of each site with ``economics``, by the charges that began after the warm-up (``from_s``)."""
    sites = [site for site in scenario.network.sites if site.economics is not None]
    until_s = arrivals_end_s(scenario, recording)
    if not sites or until_s <= from_s or recording.begin.mode == "remote":
        return []
    logs, sales = {log.name: log for log in site_logs(scenario, power)}, list(sales_of(databases))
    return [_year_of(scenario, site, logs[site.name], sales, from_s, until_s) for site in sites if site.name in logs]


def expected_vehicles(scenario: Scenario, site: Site, from_s: float, until_s: float) -> tuple[float, float] | None:
    """Return the mean number of vehicles that come to a site in a time, and in a week.

    None if time alone scales the run: it has whole weeks, or the site's own demand is not all that comes.
    """
    time, length_s = scenario.time, until_s - from_s
    if length_s % WEEK_S == 0 or scenario.fleet.mean_vehicles(time.duration_s):
        return None
    start = time.start + timedelta(seconds=from_s)

    def within(duration_s: float) -> Iterator[float]:
        yield mean_arrivals(site.arrival_rates(start, duration_s, time.zone), duration_s)
        if (own := site.own_vehicles) is not None:
            for _, begin_s, end_s in daily_periods(own.returns, start, duration_s, time.zone):
                part = (min(end_s, duration_s) - max(begin_s, 0)) / (end_s - begin_s) if end_s > begin_s else 1
                yield own.count * part

    in_time, in_week = fsum(within(length_s)), fsum(within(WEEK_S))
    return (in_time, in_week) if in_time else None


def _year_factor(scenario: Scenario, site: Site, from_s: float, until_s: float) -> float:
    """A part of a week counts by its share of the week's vehicles: neither a Saturday nor a rush hour is typical."""
    expected = expected_vehicles(scenario, site, from_s, until_s)
    weeks = (until_s - from_s) / WEEK_S if expected is None else expected[0] / expected[1]
    return YEAR_DAYS / 7 / weeks


def _year_of(
    scenario: Scenario, site: Site, log: SiteLog, sales: Sequence[Sale], from_s: float, until_s: float
) -> SiteEconomics:
    economics = site.economics
    assert economics is not None
    factor, bought_per_sold = _year_factor(scenario, site, from_s, until_s), 1 / (1 - (economics.loss_share or 0))
    points: dict[str, int] = log.site["points"]

    # A charge counts whole, with its revenue and its energy. After a warm-up, those that came in it and plugged in later
    # stand for those that still wait at the end.
    first_s, last_s = (from_s, until_s) if from_s else (-inf, inf)
    visits = [each for each in log.visits if each["plugged_s"] is not None and first_s <= each["plugged_s"] < last_s]
    segments = [each for visit in visits for each in visit["segments"] if each[1] > each[0]]
    own = [
        each for each in sales if each.point_id in points and first_s <= (each.from_ms - log.start_ms) / 1000 < last_s
    ]
    net_minor: Counter[str] = Counter()
    for sale in own:
        net_minor.update({kind: net for kind, (net, _) in sale.kinds.items()})
    by_kind = {kind: round(factor * net_minor[kind]) for kind in KINDS}
    revenue = sum(by_kind.values())
    sold_wh = fsum(each[4] for each in segments)

    end_s = max(log.until_s, from_s + 1)
    by_file = energy_cost(log.prices, segments, 0, end_s) if log.prices else None
    paid = _sum(by_file, _times(economics.energy_price_per_kwh, sold_wh / 1000))
    quarter_wh = max(energies_wh(log.segments, [from_s, *log.edges(from_s, end_s, QUARTER_S)[1:]]))
    sold_peak_w, connection_w = quarter_wh * 3600 / QUARTER_S, _connection_w(site, points)
    most_w = max(connection_w, sold_peak_w) if site.power is not None and site.power.has_limit else inf
    peak_w = round(min(bought_per_sold * sold_peak_w, most_w))

    def minor(amount: float | None) -> int | None:
        return None if amount is None else log.minor(amount)

    investment, yearly = economics.investment, economics.yearly_costs
    energy = minor(_times(paid, factor * bought_per_sold))
    demand = minor(_times(log.site.get("demand_charge_per_kw"), _demand_charges(economics) * peak_w / 1000))
    fixed, of_chargers = minor(yearly.fixed), minor(_of_chargers(yearly.per_charger, points))
    fees = None if yearly.revenue_share is None else round(yearly.revenue_share * revenue)
    contribution, standing = revenue - (energy or 0) - (fees or 0), (demand or 0) + (fixed or 0) + (of_chargers or 0)
    parts = (
        minor(investment.fixed),
        minor(_of_chargers(investment.per_charger, points)),
        minor(_times(investment.per_kw, connection_w / 1000)),
    )
    invested = None if parts == (None, None, None) else sum(part or 0 for part in parts)
    margin, per_day_wh = contribution - standing, sold_wh * factor / YEAR_DAYS
    return SiteEconomics(
        site=site.name,
        currency=log.currency,
        measured_s=until_s - from_s,
        year_factor=round(factor, 6),
        energy_per_day_wh=round(per_day_wh),
        revenue_per_year_minor=revenue,
        revenue_by_kind_minor=by_kind,
        tax_per_year_minor=round(factor * sum(sale.gross_minor - sale.net_minor for sale in own)),
        energy_cost_per_year_minor=energy,
        billed_peak_w=peak_w,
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
        payback_years=None if invested is None or margin <= 0 else round(invested / margin, 4),
        break_even_per_day_wh=round(per_day_wh * standing / contribution) if contribution > 0 and sold_wh else None,
    )


def _demand_charges(economics: Economics) -> int:
    """Return how many are paid in a year."""
    return 12 if economics.demand_charge_period == "month" else 1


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
    """Return the sum of those that are given; None if none is."""
    given = [amount for amount in amounts if amount is not None]
    return fsum(given) if given else None
