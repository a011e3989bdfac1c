"""Constants of version 0.1.0 whose values derive from the records today."""

POINT_EXAMPLE = "server1.centro-01"
RESERVATION_EXAMPLE = "server1.centro-01.r2-17"
SESSION_EXAMPLE = "server1.centro-01.s2-18"
TRIP_EXAMPLE = "server1.trip.t2-5"

SPEC_COLUMNS = (
    "name",
    "lat",
    "lon",
    "address",
    "max_power_w",
    "connector",
    "connector_label",
    "price_per_kwh_minor",
    "currency",
    "terms",
    "file_digest",
)
"""Columns of a point that hold what its operator says of it."""
