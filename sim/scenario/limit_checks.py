"""Checks that a scenario has the sites, classes and settings that its limits need.

Without nodes a limit without data doesn't count, so a misspelt name would let every run pass.
"""

from sim.scenario.economics import OF_ECONOMICS, PAYBACK, Investment
from sim.scenario.fleet import Fleet
from sim.scenario.limits import Figure
from sim.scenario.network import Network
from sim.scenario.power import Power
from sim.scenario.site_limits import OF_POWER, name_among

_NEEDS = {
    "energy_cost_minor": ("prices",),
    "demand_charge_minor": ("demand_charge_per_kw",),
    "optimum_share": ("limit_w", "limit_a"),
}
"""Figures, and the keys of ``power`` of which they need one."""


def check_figure(figure: Figure, network: Network, fleet: Fleet, duration_s: float) -> None:
    """Raise ``ValueError`` if no run of the scenario can have the figure."""
    sections: dict[str, Power | None] = {site.name: site.power for site in network.sites}
    if network.power is not None:
        is_split = network.power.per_node and len(network.node_ids) > 1
        for each in [f"network {node}" for node in network.node_ids] if is_split else ["network"]:
            sections.setdefault(each, network.power)
    if figure.name in OF_POWER and not sections:
        raise ValueError(f"{figure.name} is a figure of sites; expected network.sites or network.power")
    name = None if figure.site is None else name_among(figure.site, list(sections), "site")
    if figure.name in OF_ECONOMICS:
        _check_economics(figure, network, name)
    keys, meant = _NEEDS.get(figure.name), sections.values() if name is None else [sections[name]]
    if keys and all(getattr(power, key, None) is None for power in meant for key in keys):
        what = f"power.{' or '.join(keys)}"
        raise ValueError(
            f"{figure.name} needs {f'a site with {what}' if name is None else f'{what} at the site {name}'}"
        )
    if figure.vehicle_class is None:
        return
    classes = ["replayed"] if fleet.replay is not None else [each.name for each in fleet.classes]
    class_name = name_among(figure.vehicle_class, classes, "class")
    site = next((site for site in network.sites if site.name == name), None)
    may_go_anywhere = (
        fleet.replay or fleet.mean_vehicles(duration_s) or any(each.elsewhere_share for each in fleet.classes)
    )
    if site is not None and not may_go_anywhere and not site.is_visited_by(class_name):
        raise ValueError(f"no vehicle of the class {class_name} comes to {name}")


def _check_economics(figure: Figure, network: Network, name: str | None) -> None:
    """``name``: of the site that the figure is about; None: all."""
    meant = {site.name: site.economics for site in network.sites if site.economics and name in (None, site.name)}
    if not meant:
        raise ValueError(
            f"{figure.name} needs {'a site with economics' if name is None else f'economics at the site {name}'}"
        )
    for each, economics in meant.items():
        if figure.name in (PAYBACK, "investment_minor") and economics.investment == Investment():
            raise ValueError(f"{figure.name} needs economics.investment at the site {each}")
