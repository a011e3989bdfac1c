"""An example site."""

from typing import Any

from nodes.domain.sites.site import Site
from nodes.features.site_power.definition import site_from


def site(**keys: Any) -> Site:
    made = site_from({"limit_w": 100_000, "points": [], "time_zone": "Europe/Berlin", **keys}, "server1.depot")
    assert isinstance(made, Site), made
    return made
