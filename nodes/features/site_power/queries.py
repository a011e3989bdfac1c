"""Loads sites, and the allotments of the sites' points."""

from typing import NamedTuple

from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.ports import Start
from nodes.store.models import AllotmentRow, SiteRow
from nodes.store.queries import all_records


class Loaded(NamedTuple):
    """The sites and allotments that are loaded at the node's start. Both lists are sorted by id."""

    sites: list[Site]
    allotments: list[Allotment]


def load(start: Start) -> Loaded:
    """Return all sites and allotments."""
    return Loaded(all_records(start.connection, Site, SiteRow), all_records(start.connection, Allotment, AllotmentRow))
