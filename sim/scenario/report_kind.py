"""Chooses what a report is about: a load report is about servers, and a site report about planning."""

from typing import Literal

from sim.scenario.schema import Scenario

ReportKind = Literal["load", "site"]
OF_WISHES = ("satisfied_share", "energy_share")
"""The figures that compare the delivered energy with the energy that drivers wanted."""


def report_kind(scenario: Scenario, mode: str) -> ReportKind:
    """Return the kind of report that a run of the scenario gets in a mode."""
    network = scenario.network
    if mode == "model":  # no server takes part
        return "site"
    if scenario.report is not None:
        return scenario.report
    if scenario.has_crowds or scenario.fleet.load_key in ("ramp", "users", "rate_per_s"):
        return "load"
    if network.power is not None or any(site.power or site.economics for site in network.sites):
        return "site"
    has_faults = scenario.faults or scenario.random_faults.model_dump(exclude_defaults=True)
    limits_servers = any(limit.comparison.needs_nodes for limit in scenario.slo)
    if mode != "virtual" or has_faults or limits_servers:
        return "load"
    asks_about_drivers = network.sites or scenario.fleet.replay or scenario.slo
    return "site" if asks_about_drivers else "load"


def has_wishes(scenario: Scenario) -> bool:
    """Whether a scenario is about the energy that drivers want.

    A driver without a wish takes as much as fits. Such a driver's shortfall tells something only about a site's power, or
    if a limit asks for it.
    """
    names_wish = any(
        wish is not None
        for kind in scenario.fleet.classes
        for wish in (kind.wanted_wh, kind.wanted_soc, kind.daily_wh, kind.ready_by, kind.behaviour)
    )
    has_limit = any(figure.name in OF_WISHES for limit in scenario.slo for figure in limit.comparison.figures)
    return names_wish or has_limit or scenario.network.has_sites or scenario.fleet.replay is not None
