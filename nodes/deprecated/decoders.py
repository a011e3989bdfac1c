"""Decoders of parts of journal events, of version 0.1.0."""

from typing import Any

from nodes.domain.point import Connector, Location, PointSpec, Terms
from nodes.domain.trips.trip import HeldStop, WantedStop


def decode_spec(data: dict[str, Any]) -> PointSpec:
    """Return the point's description from JSON data."""
    return PointSpec(
        **{
            **data,
            "location": Location(**data["location"]),
            "connector": None if data["connector"] is None else Connector(data["connector"]),
            "terms": Terms(**data["terms"]),
        }
    )


def decode_wanted(stops: list[dict[str, Any]]) -> tuple[WantedStop, ...]:
    """Return wanted stops from JSON data."""
    return tuple(WantedStop(**{**stop, "points": tuple(stop["points"])}) for stop in stops)


def decode_held(stops: list[dict[str, Any]]) -> tuple[HeldStop, ...]:
    """Return held stops from JSON data."""
    return tuple(HeldStop(**{**stop, "witness": tuple(stop["witness"])}) for stop in stops)
