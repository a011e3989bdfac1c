"""Chooses between the two kinds of report: a load report is about servers, and a site report about planning."""

from typing import Literal

from sim.scenario.schema import Scenario

ReportKind = Literal["load", "site"]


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
