"""The values of the measures of power in one replication."""

from collections.abc import Sequence

from sim.measure.power import SitePower, over_sites
from sim.scenario.site_limits import OF_POWER


def power_figures(sites: Sequence[SitePower], currency: str | None) -> tuple[dict[str, float | None], str | None]:
    """Return the measures that the sites have, and the replication's currency. ``currency`` is that of its revenue.

    A replication has one currency, so costs in another one than the revenue are left out.
    """
    figures = {name: value for name in OF_POWER if (value := over_sites(name, sites)) is not None}
    if all(site.limit_w is None for site in sites):  # then it only repeats the share that charged
        figures.pop("vehicles_without_energy", None)
    costs = [name for name in figures if name.endswith("_minor")]
    if costs and currency in (None, sites[0].currency):
        return dict(figures), sites[0].currency
    return {name: value for name, value in figures.items() if name not in costs}, currency
