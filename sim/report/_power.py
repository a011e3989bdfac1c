"""The answers about the power of sites, in words and charts, for the page and the terminal."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from markupsafe import Markup

from nodes.domain.tariff import minor_digits
from sim.measure._power import LoadProfile, SitePower, by_interest
from sim.report.answers import Figure
from sim.report.figures._power import power_figure
from sim.report.figures.canvas import NARROW, WIDE, joined
from sim.report.model import Report
from sim.report.wording import NOTHING, count, duration, energy, listed, money, power, share, whole

SITES_MAX = 30
"""Sites in a table; ``report.json`` has all."""
_CLASSES_NAMED = 4


def satisfied_sentences(sites: Sequence[SitePower]) -> list[str]:
    """Return how many vehicles left with the energy that they wanted: all, and those of each class."""
    vehicles, satisfied = sum(each.vehicles for each in sites), sum(each.satisfied for each in sites)
    where = sites[0].site if len(sites) == 1 else f"the {len(sites):,} sites"
    if not vehicles:
        return [f"No vehicle came to {where}."]
    energy_wh, wanted_wh = sum(each.energy_wh for each in sites), sum(each.wanted_wh for each in sites)
    empty = sum(each.vehicles_without_energy for each in sites)
    how_many = f"{satisfied:,} of {count(vehicles, 'vehicle')} at {where}"
    found = [f"{how_many} left with the energy they wanted ({share(satisfied, vehicles)})."]
    if satisfied < vehicles:
        nothing = f"; {count(empty, 'vehicle')} got none" if empty else ""
        found.append(
            f"They got {share(energy_wh, wanted_wh)} of the wanted energy, {energy(energy_wh)} of {energy(wanted_wh)}{nothing}."
        )
        if len(sites) == 1 and 1 < len(sites[0].classes) <= _CLASSES_NAMED:
            parts = (f"{each.name} {each.satisfied:,} of {each.vehicles:,}" for each in sites[0].classes)
            found.append(f"Satisfied by class: {listed(parts)}.")
    return found


def limit_words(site: SitePower) -> str:
    """Return ``100 kW``, ``40 kW to 100 kW`` or ``none``."""
    if site.limit_w is None:
        return "none"
    return " to ".join(dict.fromkeys(power(each) for each in (site.lowest_limit_w, site.limit_w)))


def peak_words(site: SitePower) -> str:
    """Return the peak against the limit."""
    peak = f"{site.site} drew up to {power(site.peak_w)}"
    if site.limit_w is None:
        return f"{peak}, without a limit"
    if site.excess_w:
        return f"{peak}, and exceeded its limit of {limit_words(site)} by up to {whole(site.excess_w)} W"
    return f"{peak}, within its limit of {limit_words(site)}"


def figures(report: Report, site: SitePower) -> list[Figure]:
    """Return the figures of a site that follow its chart."""
    found = [
        Figure(power(site.peak_15min_w), "peak of 15 minutes", _from(report, site.peak_15min_from_ms)),
        Figure(_factor(site), "simultaneity factor", f"{power(site.peak_w)} of {power(site.installed_w)} installed"),
        Figure(whole(site.longest_queue), "longest queue", f"for {count(site.chargers, 'charger')}"),
    ]
    if site.energy_cost_minor is not None:
        per_kwh = 1000 * site.energy_cost_minor / 10 ** minor_digits(site.currency) / max(1, site.energy_wh)
        found.append(Figure(cost(site, site.energy_cost_minor), "cost of energy", f"{per_kwh:,.3f} per kWh"))
    if site.demand_charge_minor is not None:
        found.append(Figure(cost(site, site.demand_charge_minor), "demand charge", "on the peak of 15 minutes"))
    return found


def _from(report: Report, civil_ms: int | None) -> str:
    return "" if civil_ms is None else f"from {report.run.clock(civil_ms)}"


def _factor(site: SitePower) -> str:
    return NOTHING if site.simultaneity is None else f"{site.simultaneity:.2f}"


def cost(site: SitePower, minor: int | None) -> str:
    """Return an amount in the site's currency."""
    return NOTHING if minor is None else money({site.currency: minor})


def optimum_words(site: SitePower) -> str:
    """Return how far the scheduler was from the optimum, or why that is unknown; empty if there was nothing to schedule."""
    best = site.optimum
    if best is None:
        return ""
    if best.energy_wh is None:
        return f"The optimum was not computed: {best.note.removesuffix('.')}."
    words = (
        f"The scheduler {site.scheduler} delivered {share(site.optimum_share or 0, 1)} of the {energy(best.energy_wh)}"
        " that an optimal schedule would, which knows every stay in advance and has no minimum power or taper."
    )
    if best.cost_minor is None:
        return words
    return f"{words} That schedule would cost {cost(site, best.cost_minor)}."


def table(sites: Sequence[SitePower]) -> tuple[list[str], list[list[str]]]:
    """Return the titles and the rows of the table by site, without columns that no site has."""
    shown = by_interest(sites)[:SITES_MAX]
    columns = {
        "Site": [each.site for each in shown],
        "Satisfied": [f"{each.satisfied:,} of {each.vehicles:,}" for each in shown],
        "No energy": [whole(each.vehicles_without_energy) for each in shown],
        "Limit": [NOTHING if each.limit_w is None else limit_words(each) for each in shown],
        "Peak": [power(each.peak_w) for each in shown],
        "15 min": [power(each.peak_15min_w) for each in shown],
        "Simultaneity": [_factor(each) for each in shown],
        "Longest queue": [whole(each.longest_queue) for each in shown],
        "Energy cost": [cost(each, each.energy_cost_minor) for each in shown],
        "Demand charge": [cost(each, each.demand_charge_minor) for each in shown],
        "Of optimum": [NOTHING if each.optimum_share is None else share(each.optimum_share, 1) for each in shown],
    }
    columns = {title: cells for title, cells in columns.items() if set(cells) != {NOTHING}}
    return list(columns), [list(row) for row in zip(*columns.values(), strict=True)]


def lines(report: Report) -> list[str]:
    """Return the answer for the terminal. Of several sites, a table has the figures."""
    if not report.power:
        return []
    first = by_interest(report.power)[0]
    found = [" ".join(satisfied_sentences(report.power)), f"{peak_words(first)}."]
    if len(report.power) == 1 and first.vehicles:
        parts = (f"{each.words} {each.value} ({each.more})".removesuffix(" ()") for each in figures(report, first))
        found += [f"  {part}" for part in parts]
        found += filter(None, [optimum_words(first)])
    elif first.optimum is not None and first.optimum.energy_wh is None:
        found.append(optimum_words(first))
    return found


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart with its caption."""

    title: str
    words: str
    legend: list[tuple[str, str]]
    drawing: Markup


def page_parts(report: Report) -> Mapping[str, object]:
    """Return what the templates show about power. The first chart and the figures are those of the first site."""
    if not report.power:
        return {}
    sites = by_interest(report.power)
    first = sites[0]
    charts = [
        _chart(report, site, site.profile, peak_words(site), has_tips=site is first)
        for site in sites
        if site.profile is not None
    ]
    days = [] if first.peak_day is None else [first.peak_day]
    return {
        "power_sites": sites,
        "power_sentences": satisfied_sentences(sites),
        "power_figures": figures(report, first),
        "power_optimum": optimum_words(first),
        "power_table": table(sites),
        "power_charts": [
            *charts[:1],
            *(_chart(report, first, day, f"{first.site}: 24 hours around the peak", has_tips=True) for day in days),
        ],
        "more_power_charts": charts[1:],
    }


def _chart(report: Report, site: SitePower, profile: LoadProfile, title: str, *, has_tips: bool) -> Chart:
    step = "day" if profile.step_s == 86_400 else duration(profile.step_s)
    legend = [("fill-charging", "mean"), ("fill-reserved", "peak")]
    if profile.limit_w:
        varies = profile.lowest_limit_w != profile.limit_w
        legend.append(("fill-unavailable", "limit; dotted: its lowest" if varies else "limit"))
    label = f"{title}. The table load_profile has the figures."
    drawing = joined(
        power_figure(report.run, profile, site.currency, size, label, has_tips=has_tips and size.wide)
        for size in (WIDE, NARROW)
    )
    shared = "" if site.scheduler is None else f", shared by the scheduler {site.scheduler}"
    return Chart(title, f"Power of all chargers per {step}{shared}.", legend, drawing)
