"""Text and table rows about the profitability of sites, for the page and the terminal."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from math import inf

from nodes.domain.amounts import minor_digits
from sim.measure.site_power.economics import SiteEconomics, total_of, years_to_pay_back
from sim.report.answers import Figure
from sim.report.crowds import OVERLOAD_KEYS
from sim.report.model import Report
from sim.report.site_power.economics_notes import is_of_economics
from sim.report.wording import NOTHING, duration, figure, power, whole

NOT_GIVEN = "not given"
_SITES_MAX = 10
"""Maximum number of sites shown; ``report.json`` has all."""
_KINDS = {
    "energy": "for energy",
    "time": "for time",
    "idle": "idle fees",
    "start": "start fees",
    "reservation": "reservations",
    "limit": "minimum and maximum prices",
    "refund": "refunds",
}


@dataclass(frozen=True, slots=True)
class Line:
    """A line of a site's account."""

    title: str
    amount: str
    is_part: bool = False
    """Whether this line is a part of the line above."""
    is_total: bool = False


def amount(minor: float | None, currency: str, *, is_named: bool = True) -> str:
    """Format an amount as ``EUR 12,300``, in whole units, because an estimate of a year has no cents."""
    if minor is None:
        return NOT_GIVEN
    units: int = round(minor / 10 ** minor_digits(currency))
    return f"{currency} " * is_named + "\N{MINUS SIGN}" * (units < 0) + f"{abs(units):,}"


def years(value: float | None) -> str:
    """Format a payback time as ``4.3 years``, or as ``never`` for infinity and None."""
    return "never" if value is None or value == inf else f"{value:,.1f} years"


def _per_day(energy_wh: int) -> str:
    return f"{whole(max(0, energy_wh) / 1000)} kWh"


def _payback_sentence(who: str, margin: float, investment: float | None, interest: float | None, currency: str) -> str:
    """Return a sentence with the yearly margin of ``who``, and the time in which the margin pays back the investment."""
    beginning = f"{who} has a margin of {amount(margin, currency)} a year"
    if investment is None:
        return f"{beginning}; no investment is given."
    debt = amount(investment, currency)
    if interest:
        debt += " and its interest"
    needed_years = years_to_pay_back(investment, margin, interest or 0)
    if needed_years == inf:
        return f"{beginning}, and never pays back {debt}."
    return f"{beginning}, and pays back {debt} in {years(needed_years)}."


def sentences(site: SiteEconomics) -> str:
    """Return sentences on whether a site pays off, and how much energy the site must sell to cover its costs."""
    outcome = _payback_sentence(
        site.site, site.margin_per_year_minor, site.investment_minor, site.interest_per_year_minor, site.currency
    )
    sells = f"It sells {_per_day(site.energy_per_day_wh)} a day"
    if site.break_even_per_day_wh is not None and site.break_even_per_day_wh < 0:
        return f"{outcome} {sells}, and would cover its yearly costs without that."
    if site.break_even_per_day_wh is not None:
        return (
            f"{outcome} {sells}; at the same peak, {_per_day(site.break_even_per_day_wh)} would cover its yearly costs."
        )
    return f"{outcome} {sells}{', and earns nothing on a kWh, so more would not help' * bool(site.energy_per_day_wh)}."


def _together(report: Report) -> str:
    """Return a sentence on the result of several sites together; empty for a single site."""
    sites = report.economics
    if len(sites) < 2:
        return ""
    margin = total_of("margin_per_year_minor", sites) or 0
    investment = total_of("investment_minor", sites)
    more = f" The first {_SITES_MAX} follow; the table economics has all." * (len(sites) > _SITES_MAX)
    return (
        _payback_sentence(
            f"The group of {len(sites):,} sites",
            margin,
            investment,
            total_of("interest_per_year_minor", sites),
            sites[0].currency,
        )
        + more
    )


def _year(site: SiteEconomics) -> Iterator[Line]:
    def plain(minor: int | None) -> str:
        return amount(minor, site.currency, is_named=False)

    yield Line("Revenue without tax", plain(site.revenue_per_year_minor))
    for kind, minor in site.revenue_by_kind_minor.items():
        if minor:
            yield Line(_KINDS[kind], plain(minor), is_part=True)
    for title, cost in (
        ("Cost of energy", site.energy_cost_per_year_minor),
        (f"Demand charge, on {power(site.billed_peak_w)}", site.demand_charge_per_year_minor),
        ("Fixed costs", site.fixed_costs_per_year_minor),
        ("Costs of chargers", site.charger_costs_per_year_minor),
        ("Share of revenue", site.revenue_share_per_year_minor),
    ):
        yield Line(title, plain(None if cost is None else -cost))
    if site.battery_saving_per_year_minor is not None:
        yield Line("Saved by the battery", plain(site.battery_saving_per_year_minor))
    if site.battery_renewal_per_year_minor is not None:
        yield Line("Put aside for the next battery", plain(-site.battery_renewal_per_year_minor))
    yield Line("Margin", plain(site.margin_per_year_minor), is_total=True)
    if site.interest_per_year_minor is not None:
        yield Line("of it interest in the first year", plain(site.interest_per_year_minor), is_part=True)


def _investment(site: SiteEconomics) -> Iterator[Line]:
    for title, minor in (
        ("Site", site.fixed_investment_minor),
        ("Chargers", site.charger_investment_minor),
        (f"Connection of {power(site.connection_w)}", site.connection_investment_minor),
        *([] if site.battery_investment_minor is None else [("Battery", site.battery_investment_minor)]),
        ("Investment", site.investment_minor),
    ):
        yield Line(title, amount(minor, site.currency, is_named=False), is_total=title == "Investment")


def accounts(site: SiteEconomics) -> list[tuple[str, list[Line]]]:
    """Return a site's two accounts, the year and the investment, each with a title."""
    scaled = f"A year: {duration(site.measured_s)} \N{MULTIPLICATION SIGN} {figure(site.year_factor)}"
    return [(scaled, list(_year(site))), ("Once", list(_investment(site)))]


def _figures(site: SiteEconomics) -> list[Figure]:
    even = site.break_even_per_day_wh
    return [
        Figure(NOTHING if site.investment_minor is None else years(site.payback_years), "to pay back", ""),
        Figure(amount(site.margin_per_year_minor, site.currency), "margin per year", ""),
        Figure("never" if even is None else _per_day(even), "a day to break even", ""),
    ]


def assumptions(report: Report) -> list[str]:
    """Return the assumptions about economics, which are shown beside these figures instead of with the other
    assumptions.
    """
    return [note.text for note in report.notes if is_of_economics(note) and not note.is_warning]


def other_assumptions(report: Report) -> list[str]:
    """Return the assumptions that stand neither with the economics nor with the servers' errors."""
    assumptions = (note for note in report.notes if not note.is_warning)
    return [note.text for note in assumptions if not is_of_economics(note) and note.key not in OVERLOAD_KEYS]


def lines(report: Report) -> list[str]:
    """Return the text for the terminal."""
    if not report.economics:
        return []
    found = [_together(report)] if len(report.economics) > 1 else []
    for site in report.economics[:_SITES_MAX]:
        found.append(sentences(site))
        for title, rows in accounts(site):
            found.append(f"  {title:40}{site.currency:>12}")
            found += [f"    {'  ' * row.is_part + row.title:38}{row.amount:>12}" for row in rows]
    return [*found, "These amounts assume:", *(f"  {text}" for text in assumptions(report)), ""]


def headlines(report: Report) -> list[str]:
    """Return the terminal's text without the accounts: the result of a single site, or the total of several sites."""
    return [_together(report)] if len(report.economics) > 1 else [sentences(site) for site in report.economics]


def page_parts(report: Report) -> Mapping[str, object]:
    """Return the templates' variables about economics."""
    return {
        "economics": [
            (site, _figures(site), sentences(site), accounts(site)) for site in report.economics[:_SITES_MAX]
        ],
        "economics_together": _together(report),
        "economics_assumptions": assumptions(report),
        "other_assumptions": other_assumptions(report),
    }
