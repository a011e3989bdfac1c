"""The figures available to limits by site and by vehicle class, and the matching of site and class names in limits."""

import re
from collections.abc import Collection, Sequence

OF_POWER: dict[str, str] = {
    "peak_w": "highest power of a site's chargers together",
    "peak_15min_w": "their highest mean power in a quarter of an hour by the clock",
    "simultaneity": "their peak, as a share of their installed power",
    "energy_cost_minor": "what their energy adds to the site's bill",
    "bill_minor": "the site's whole bill, with its building and solar power",
    "bill_per_year_minor": "the same in a year like the run",
    "demand_charge_minor": "what they add to the site's demand charge",
    "saving_per_year_minor": "what the site saves in a year against uncontrolled charging",
    "grid_peak_w": "highest power that a site takes from the grid, with its building, solar power and battery",
    "overload_w": "by how much that was above its grid connection",
    "delay_mean_s": "how much longer a charge took than without the site's limit, on average",
    "missed_duties": "duties of a site's own vehicles for which they had too little energy",
    "vehicles_without_energy": "vehicles that came to a site, wanted energy, and got none",
    "longest_queue": "most vehicles that waited at once for a site's chargers",
    "optimum_share": "delivered energy, as a share of the most that any schedule could deliver under the limit",
}
"""Descriptions of the figures of a site's power, by name.

A limit that names no site applies to the worst site, or for costs and vehicles to the total of all sites.
"""
OF_GROUPS = ("served_share", "satisfied_share", "energy_share", "waited_s")
"""Figures of vehicles that can be restricted to a site, a class, or both."""
_LISTED_MAX = 20


def name_among(written: str, names: Sequence[str], what: str) -> str:
    """Return the entry of ``names`` that a limit means by ``written``. Raises ``ValueError``.

    ``what`` is "site" or "class", for messages. Unless a name is written exactly, case doesn't matter, and ``_`` stands
    for spaces and other signs.
    """
    found = [written] if written in names else [name for name in names if _spelled(name) == _spelled(written)]
    if len(found) > 1:
        raise ValueError(f"{written!r} may be the {what} {' or '.join(map(repr, found))}; rename one of them")
    if not found:
        known = ", ".join(map(_spelled, names[:_LISTED_MAX])) + (", …" if len(names) > _LISTED_MAX else "")
        raise ValueError(f"there is no {what} {written!r}; there are {known or 'none'}")
    return found[0]


def is_named(name: str, written: str | None, names: Collection[str]) -> bool:
    """Whether ``written`` in a limit means ``name``, among a run's site or class ``names``. None matches every name."""
    if written is None or written in names:
        return written in (None, name)
    return _spelled(name) == _spelled(written)


def _spelled(name: str) -> str:
    return re.sub(r"[\W_]+", "_", name.casefold()).strip("_")
