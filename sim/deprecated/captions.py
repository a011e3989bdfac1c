"""Parts of the report's captions of version 0.1.0."""

from collections.abc import Sequence

from sim.measure.points import PointFigures, most_contended
from sim.report.figures.demand import KIND_WORDS, Strip
from sim.report.model import Report
from sim.wording import listed


def booking_nouns(report: Report) -> str:
    """``reservations``, ``trips``, or both: what was asked for."""
    return listed(KIND_WORDS[kind] for kind in report.timeline.by_kind) or KIND_WORDS["reserve"]


def strips_words(strips: Sequence[Strip]) -> str:
    """Of the small panels."""
    return listed(strip.words for strip in strips)


def contended_points(report: Report, at_most: int) -> list[PointFigures]:
    """Return the points that refused most often."""
    return most_contended(report.points)[:at_most]
