"""The answers about the power of sites, in words and charts, for the page and the terminal."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from markupsafe import Markup

from nodes.domain.amounts import minor_digits
from sim.measure.site_power.own_vehicles import OwnVehicles
from sim.measure.site_power.power import SitePower, by_interest
from sim.measure.site_power.site_log import LoadProfile
from sim.report.answers import Figure
from sim.report.figures.canvas import NARROW, WIDE, joined
from sim.report.model import Report
from sim.report.site_power import balance
from sim.report.site_power.charge_chart import charge_figure
from sim.report.site_power.economics import amount
from sim.report.site_power.power_charts import balance_figure, power_figure
from sim.report.verdict import energy_words
from sim.report.wording import NOTHING, count, duration, energy, listed, moment, money, power, share, whole
from sim.util.statistics.samples import known_sum

SITES_MAX = 30
"""Maximum number of sites in a table; ``report.json`` has all."""
_GROUPS_NAMED = 4
_KINDS = (("bus", "buses"), ("van", "vans"), ("truck", "trucks"), ("car", "cars"), ("taxi", "taxis"))


def satisfied_sentences(sites: Sequence[SitePower]) -> list[str]:
    """Return sentences on how many vehicles left with the wanted energy, in total and by class or site."""
    vehicles = sum(site.vehicles for site in sites)
    satisfied = sum(site.satisfied for site in sites)
    where = _name(sites[0]) if len(sites) == 1 else f"the {len(sites):,} sites"
    if not vehicles:
        return [f"No vehicle came to {where}."]
    energy_wh = sum(site.energy_wh for site in sites)
    wanted_wh = known_sum(site.wanted_wh for site in sites)
    empty = sum(site.vehicles_without_energy for site in sites)
    how_many = f"{satisfied:,} of {count(vehicles, 'vehicle')} at {where}".removesuffix(" at the network")
    found = [f"{how_many} left with the energy they wanted ({share(satisfied, vehicles)})."]
    if satisfied < vehicles:
        nothing = f"; {count(empty, 'vehicle')} got none" if empty else ""
        got = energy(energy_wh)
        if wanted_wh is not None:
            got = f"{share(energy_wh, wanted_wh)} of the wanted energy, {got} of {energy(wanted_wh)}"
        found.append(f"They got {got}{nothing}.")
        groups: list[tuple[str, int, int]] = [(site.site, site.satisfied, site.vehicles) for site in by_interest(sites)]
        if len(sites) == 1:
            groups = [
                (vehicle_class.name, vehicle_class.satisfied, vehicle_class.vehicles)
                for vehicle_class in sites[0].classes
            ]
        if 1 < len(groups) <= _GROUPS_NAMED:
            parts = (f"{name} {part:,} of {all_of:,}" for name, part, all_of in groups)
            found.append(f"Satisfied by {'class' if len(sites) == 1 else 'site'}: {listed(parts)}.")
    return found


def first_sentences(report: Report) -> list[str]:
    """Return the opening sentences: the failures, or that all duties were driven; then how many vehicles left with
    the wanted energy.
    """
    if (own := only_own_vehicles(report)) is not None:
        return [*balance.failures(report), *_about_own_vehicles(report, report.power[0], own)]
    found = [*balance.failures(report), *satisfied_sentences(report.power)]
    if balance.has_duties(report) and not any(site.missed_duties for site in report.power):
        found.insert(0, "Every duty could be driven.")
    if balance.has_duties(report) and any(site.satisfied < site.vehicles for site in report.power):
        found.append("Each return counts as a vehicle, which wants again what it lacked before.")
    return found


def only_own_vehicles(report: Report) -> OwnVehicles | None:
    """Return the site's own vehicles if the run has a single site and no other vehicles come there; otherwise None."""
    own = report.power[0].own_vehicles if len(report.power) == 1 else None
    return own if own is not None and own.returns == report.power[0].vehicles else None


def _about_own_vehicles(report: Report, site: SitePower, own: OwnVehicles) -> Iterator[str]:
    if balance.has_duties(report) and not site.missed_duties:
        yield "Every duty could be driven."
    stays = f"{site.satisfied:,} of {count(site.vehicles, 'stay')} ({share(site.satisfied, site.vehicles)})"
    yield f"The {_counted(site, own.vehicles)} at {site.site} left with the wanted energy after {stays}."
    if site.vehicles_without_energy:
        yield f"In {count(site.vehicles_without_energy, 'stay')} they got none."
    yield f"The lowest charge on return was {share(own.curves[0].lowest_soc, 1)} ({own.curves[0].vehicle})."


def _counted(site: SitePower, number: int) -> str:
    """Return a number of vehicles in words, as ``12 buses`` if the name of the site's only class gives the type."""
    noun = re.split(r"[\W_]", site.classes[0].name.lower())[-1] if len(site.classes) == 1 else ""
    singular, plural = next((forms for forms in _KINDS if noun in forms), ("vehicle", "vehicles"))
    return count(number, singular, plural)


def _name(site: SitePower) -> str:
    return "the network" if site.site == "network" else site.site


def covers_the_fleet(report: Report) -> bool:
    """Whether the vehicles at the sites are all vehicles of the run, so that the figures needn't be given twice."""
    service = report.service
    sites = report.power
    counts = sum(site.vehicles for site in sites), sum(site.satisfied for site in sites)
    return bool(sites) and service is not None and counts == (service.vehicles, service.satisfied)


def without_repetition(report: Report, text: str) -> str:
    """Return the text without the fleet's sentence on energy, if the sites' sentence says the same."""
    if report.service is None or not covers_the_fleet(report):
        return text
    return text.replace(f" {energy_words(report.service)}.", "")


def limit_words(site: SitePower) -> str:
    """Format a site's limit as ``100 kW``, ``40 kW to 100 kW`` or ``none``."""
    if site.limit_w is None:
        return "none"
    return " to ".join(dict.fromkeys(power(limit_w) for limit_w in (site.lowest_limit_w, site.limit_w)))


def peak_words(site: SitePower) -> str:
    """Return the peak against the limit."""
    peak = f"{'The network' if site.site == 'network' else site.site} drew up to {power(site.peak_w)}"
    if site.balance is not None and balance.is_shared(site) and not site.excess_w:
        within = f"{'above' if site.overload_w else 'within'} its connection of {power(site.balance.connection_w)}"
        return f"{peak} for its chargers, and {power(site.grid_peak_w)} from the grid, {within}"
    if site.limit_w is None:
        return f"{peak}, without a limit"
    if site.excess_w:
        excess = power(site.excess_w) if site.excess_w >= 1000 else f"{site.excess_w} W"
        return f"{peak}, and exceeded its limit of {limit_words(site)} by up to {excess}"
    return f"{peak}, within its limit of {limit_words(site)}"


def figures(report: Report, site: SitePower) -> list[Figure]:
    """Return the figures of a site that follow its chart."""
    found = [
        Figure(power(site.peak_15min_w), "peak of 15 minutes", _from(report, site.peak_15min_from_ms)),
        Figure(_factor(site), "simultaneity factor", f"{power(site.peak_w)} of {power(site.installed_w)} installed"),
        Figure(whole(site.longest_queue), "longest queue", f"for {count(site.chargers, 'charger')}"),
    ]
    added = ", added to the building's" if balance.has_building(site) else ""
    if site.balance is not None and site.balance.battery is not None:
        added += ", without the battery"
    lossless = ", without losses" if report.economics else ""
    if site.energy_cost_minor is not None:
        per_kwh = 1000 * site.energy_cost_minor / 10 ** minor_digits(site.currency) / max(1, site.energy_wh)
        basis = f"{per_kwh:,.3f} per kWh{added}{lossless}"
        found.append(Figure(cost(site, site.energy_cost_minor), "cost of energy", basis))
    if site.demand_charge_minor is not None:
        basis = f"in this run{added}{lossless}"
        found.append(Figure(cost(site, site.demand_charge_minor), "demand charge", basis))
    if site.saving_per_year_minor is not None:
        season = f", if the whole year had this run's {listed(site.seasonal)}" if site.seasonal else ""
        saving = amount(site.saving_per_year_minor, site.currency)
        found.append(Figure(saving, "saving per year", f"against uncontrolled charging{season}"))
    return found


def _from(report: Report, civil_ms: int | None) -> str:
    return "" if civil_ms is None else f"from {report.run.clock(civil_ms)}"


def _factor(site: SitePower) -> str:
    return NOTHING if site.simultaneity is None else f"{site.simultaneity:.2f}"


def cost(site: SitePower, minor: int | None) -> str:
    """Return an amount in the site's currency."""
    return NOTHING if minor is None else money({site.currency: minor})


def _excess_words(report: Report, site: SitePower) -> str:
    """Return why P13 has passed although a site exceeded its limit; else empty."""
    promise = report.promises.get("P13")
    if not site.excess_w or promise is None or promise.verdict != "PASS":
        return ""
    return "P13 still passes: it doesn't count an excess that a node can't prevent, such as that of a station that ignores its limit."


def optimum_words(site: SitePower) -> str:
    """Return how far the scheduler was from the optimum, or why that is unknown; empty if there was nothing to schedule."""
    best = site.optimum
    if best is None:
        return ""
    if best.energy_wh is None:
        return f"The scheduler's optimum was not computed: {best.note.removesuffix('.')}."
    price = "" if best.cost_minor is None else f" for {cost(site, best.cost_minor)}"
    return (
        f"The scheduler {site.scheduler} delivered {share(site.optimum_share or 0, 1)} of the optimum, which is "
        f"{energy(best.energy_wh)}{price}. The optimum knows every stay in advance, and has no minimum power or taper."
    )


def table(sites: Sequence[SitePower]) -> tuple[list[str], list[list[str]]]:
    """Return the titles and the rows of the table by site, without columns that no site has."""
    shown = by_interest(sites)[:SITES_MAX]
    columns = {
        "Site": [site.site for site in shown],
        "Satisfied": [f"{site.satisfied:,} of {site.vehicles:,}" for site in shown],
        "No energy": [whole(site.vehicles_without_energy) for site in shown],
        "Limit": [NOTHING if site.limit_w is None else limit_words(site) for site in shown],
        "Peak": [power(site.peak_w) for site in shown],
        "15 min": [power(site.peak_15min_w) for site in shown],
        "Simultaneity": [_factor(site) for site in shown],
        "Longest queue": [whole(site.longest_queue) for site in shown],
        "Energy cost": [cost(site, site.energy_cost_minor) for site in shown],
        "Demand charge": [cost(site, site.demand_charge_minor) for site in shown],
        "Of optimum": [NOTHING if site.optimum_share is None else share(site.optimum_share, 1) for site in shown],
    }
    columns = {title: cells for title, cells in columns.items() if set(cells) != {NOTHING}}
    return list(columns), [list(row) for row in zip(*columns.values(), strict=True)]


def lines(report: Report) -> list[str]:
    """Return the lines about power for the terminal. With several sites, a table holds the figures instead."""
    if not report.power:
        return []
    first = by_interest(report.power)[0]
    found = [f"{peak_words(first)}."]
    if len(report.power) == 1 and first.vehicles:
        parts = (
            f"{figure.words} {figure.value} ({figure.more})".removesuffix(" ()") for figure in figures(report, first)
        )
        found += [f"  {part}" for part in parts]
    return [*found, *filter(None, [_excess_words(report, first), optimum_words(first)]), *balance.sentences(first)]


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart with its caption."""

    title: str
    words: str
    legend: list[tuple[str, str]]
    drawing: Markup


def page_parts(report: Report) -> Mapping[str, object]:
    """Return the templates' variables about power. The first chart and the figures belong to the first site."""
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
    day_title = f"The 24 hours around the peak of {report.run.clock(first.peak_at_ms or 0)}"
    return {
        "power_sites": sites,
        "power_covers_the_fleet": covers_the_fleet(report),
        "power_sentences": first_sentences(report),
        "power_own_vehicles": only_own_vehicles(report),
        "power_has_duties": balance.has_duties(report),
        "power_balance": list(balance.sentences(first)),
        "power_rows": balance.figure_rows(first),
        "power_bills": balance.table(first),
        "power_figures": figures(report, first),
        "power_excess": _excess_words(report, first),
        "power_optimum": optimum_words(first),
        "power_table": table(sites),
        "power_charts": [
            *_charge_charts(report, first),
            *_balance_charts(report, first),
            *charts[:1],
            *(_chart(report, first, day, day_title, has_tips=True) for day in days),
        ],
        "more_power_charts": [*charts[1:], *(chart for site in sites[1:] for chart in _balance_charts(report, site))],
    }


def _chart(report: Report, site: SitePower, profile: LoadProfile, title: str, *, has_tips: bool) -> Chart:
    step = {3_600: "hour", 86_400: "day", 604_800: "week"}.get(profile.step_s) or duration(profile.step_s)
    legend = [("fill-charging", "mean"), ("fill-reserved", "peak")]
    if profile.limit_w:
        varies = profile.lowest_limit_w != profile.limit_w
        legend.append(
            (
                "fill-unavailable",
                "limit" + " without the battery" * any(profile.battery_w) + "; dotted: its lowest" * varies,
            )
        )
    label = f"{title}. The table load_profile has the figures."
    drawing = joined(
        power_figure(report.run, profile, site.currency, size, label, has_tips=has_tips and size.wide)
        for size in (WIDE, NARROW)
    )
    shared = "" if site.scheduler is None else f", shared by the scheduler {site.scheduler}"
    return Chart(title, f"Power of all chargers per {step}{shared}.", legend, drawing)


def _charge_charts(report: Report, site: SitePower) -> Iterator[Chart]:
    if (own := site.own_vehicles) is None:
        return
    title = f"State of charge of the {_counted(site, own.vehicles)} at {site.site}"
    which = "" if len(own.curves) == own.vehicles else f", of the {len(own.curves)} that came back with the least"
    words = f"Each row goes from empty to full{which}. Of a longer run, this is the week around the lowest charge."
    legend = [("fill-charging", "state of charge"), ("fill-unavailable", "fell below 10 % in the run")]
    yield Chart(title, words, legend, joined(charge_figure(report.run, own, size, title) for size in (WIDE, NARROW)))


def _balance_charts(report: Report, site: SitePower) -> Iterator[Chart]:
    found = site.balance
    days = {} if found is None else {"The worst day": found.worst_day, "A typical day": found.typical_day}
    for name, day in days.items():
        if day is None:
            continue
        title = f"{name} at {_name(site)}: {moment(day.start_ms, report.run.zone):%A, %d %B}, up to {power(max(0, *day.grid_w))} from the grid"
        layers = (("fill-building", "building", day.building_w), ("fill-charging", "chargers", day.mean_w),
                  ("fill-refused", "solar", day.solar_w), ("fill-idle", "battery", day.battery_w))  # fmt: skip
        legend = [(fill, words) for fill, words, values in layers if any(values)]
        drawing = joined(
            balance_figure(
                report.run,
                day,
                site.currency,
                size,
                f"{title}. The table load_profile has the figures.",
                has_tips=size.wide,
            )
            for size in (WIDE, NARROW)
        )
        words = "Means of 15 minutes. What takes power is above 0, and what gives it below. The grid makes up the difference."
        yield Chart(title, words, [*legend, ("fill-unknown", "grid"), ("fill-unavailable", "connection")], drawing)
