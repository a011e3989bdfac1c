"""Loads sites, and the allotments of the sites' points."""

from typing import NamedTuple

from sqlmodel import update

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
    """Return all sites and allotments.

    A backup lacks the grants that were sent after it. So after a restore, every point is treated as newly wired: the point
    counts with its maximum until its station has dropped all grants.
    """
    if start.follows_restore:
        start.connection.execute(update(AllotmentRow).values(wiring=None, default_w=None))
    return Loaded(all_records(start.connection, Site, SiteRow), all_records(start.connection, Allotment, AllotmentRow))
