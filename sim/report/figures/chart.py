"""The record of a chart, from which both the page and the chart's file are made."""

from collections.abc import Sequence
from typing import NamedTuple

from markupsafe import Markup


class Chart(NamedTuple):
    """A drawing with its title and its legend."""

    title: str
    legend: Sequence[tuple[str, str]]
    """The CSS class of each key's colour, which may be empty, and the key's words."""
    drawing: Markup
    """An ``svg`` element for each size of screen; empty if there is nothing to draw."""
