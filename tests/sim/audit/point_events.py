"""Example events of one point, and what the audit's model objects to in them."""

from typing import Any

from sim.audit.point_model import PointLog
from sim.audit.reading.rows import Event
from tests.sim.audit.scripted_run import A, at
from tests.sim.audit.simulated_node import TERMS

SPEC: dict[str, Any] = {
    "name": "A",
    "location": {"lat": None, "lon": None, "address": None},
    "max_power_w": 22_000,
    "connector": None,
    "connector_label": None,
    "price_per_kwh_minor": 100,
    "currency": "BRL",
    "file_digest": None,
    "terms": TERMS | {"cancel_until_s": 600},
}
PRICE = {"price_per_kwh_minor": 100, "currency": "BRL"}


def reserved(start: int, end: int, **more: Any) -> tuple[float, str, dict[str, Any]]:
    window = {"start_ms": at(start), "end_ms": at(end), "created_ms": at(0), "open_ended": False, **more}
    return 0, "reservation.reserved", {"reservation_id": "r", "driver_id": "ana", **window, **PRICE}


def released(minute: float, reason: str) -> tuple[float, str, dict[str, Any]]:
    data = {"reservation_id": "r", "status": "-", "released_ms": at(minute), "reason": reason}
    return minute, "reservation.released", data


def changed(minute: float, fault: str | None) -> tuple[float, str, dict[str, Any]]:
    return minute, "point.changed", {"spec": SPEC, "maintenance": False, "fault": fault}


def plugged_in(minute: float) -> tuple[float, str, dict[str, Any]]:
    data = {"session_id": "s", "reservation_id": "r", "driver_id": "ana", "start_ms": at(minute), **PRICE}
    return minute, "session.started", data | {"max_power_w": 22_000, "max_energy_wh": None}


def anomalies(*changes: tuple[float, str, dict[str, Any]], epochs: int = 1) -> list[str]:
    """Return what the model objects to. With two epochs, the node restarted before the last event."""
    log = [(-60.0, "point.created", {"spec": SPEC}), *changes]
    events = [
        Event(seq, "server1", epochs if seq == len(log) else 1, A, seq, kind, at(minute), data)
        for seq, (minute, kind, data) in enumerate(log, 1)
    ]
    return [anomaly.kind for anomaly in PointLog(A, events).anomalies]
