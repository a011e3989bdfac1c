"""Finds what ties a scenario's points together, so that a long run can't be audited a few points at a time."""

from sim.scenario.schema import Scenario


def ties_of(scenario: Scenario) -> list[str]:
    """Return what relates the requests of different points; empty if each point can be audited by itself."""
    network = scenario.network
    classes = scenario.fleet.classes
    virtual = scenario.virtual
    terms = network.terms.terms()
    ties = {
        "trips": any(kind.trip_share for kind in classes),
        "requests for a site or a place in line": bool(scenario.asking_classes),
        "moved reservations": any(kind.move_share for kind in classes),
        "behaviours": any(kind.behaviour for kind in classes),
        "limits per driver": bool(terms.max_reservations or terms.max_reserved_s),
        "stations": bool(network.stations.per_node),
        "companies and outside parties": bool(network.companies or network.parties),
        "operators' acts": bool(virtual.billing_acts_per_hour or virtual.relocations_per_hour),
    }
    return [name for name, is_tied in ties.items() if is_tied]
