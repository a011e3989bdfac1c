"""The data of a node that is at its limits: a points file and a database."""

import asyncio
import json
import time
from pathlib import Path
from typing import Any

from nodes.config import Limits
from nodes.domain.alerts import Alert, AlertDetails, AlertKind
from nodes.domain.drivers import DEVICE_S, LINK_S, DriverNotice, Invitation
from nodes.domain.ocpi import Evse, PublishedLocation
from nodes.domain.stations.station import Card, ConnectorPoint, Registration, Station
from nodes.domain.tariffs.catalog import GROUP_DRIVERS_MAX
from nodes.domain.waiting.entry import WaitingEntry
from nodes.domain.waiting.line import ENTRIES_MAX
from nodes.features.drivers.blocks import _NOTICES_MAX, driver_subject
from nodes.features.drivers.invitations import _INVITATIONS_MAX
from nodes.features.ocpi.schemas import EVSES_MAX
from nodes.features.stations.registry import CARDS_MAX, STATIONS_MAX
from nodes.ports import Batch
from nodes.store.sql_store import SqlStore

ROOM = 50
"""Of each kind, so many are left for the requests to add."""
YARD = "server1.yard"
"""The site that all entries wait for. It doesn't exist at first."""
UNPUBLISHED = EVSES_MAX
"""So many of the first points are left for one location. Each other has its own."""
_HOUR_MS = 3_600_000
_DAY_MS = 24 * _HOUR_MS
_ADDRESS = json.dumps(
    {
        "address": "Hauptstraße 1",
        "city": "Ulm",
        "country": "DEU",
        "coordinates": {"latitude": "48.000000", "longitude": "9.000000"},
        "time_zone": "Europe/Berlin",
        "publish": True,
    }
)
_TERMS = {"min_window_s": 60, "max_window_s": 30 * 86_400, "horizon_s": 366 * 86_400}


def line_start_ms(now_ms: int) -> int:
    """Return the time from which the entries of ``YARD`` want a point."""
    return (now_ms // _DAY_MS + 3) * _DAY_MS


def write(folder: Path, share: float) -> Path:
    """Write that share of the most that a node may hold. Returns the points file."""

    def most(limit: int) -> range:
        return range(int(limit * share) - ROOM)

    points = [
        {
            "id": f"p{number}",
            "name": f"Point {number}",
            "location": {"lat": 48 + number / 1e5, "lon": 9.0},
            "max_power_w": 22_000,
            "connector": "IEC_62196_T2",
            "price_per_kwh_minor": 45,
            "currency": "EUR",
            "time_zone": "Europe/Berlin",
            "terms": _TERMS,
        }
        for number in most(Limits().points_max)
    ]
    file = folder / "points.json"
    file.write_text(
        json.dumps({"groups": {"all": [f"driver-{each}" for each in most(GROUP_DRIVERS_MAX)]}, "points": points})
    )
    batch = Batch()
    now_ms = time.time_ns() // 1_000_000
    for number in most(CARDS_MAX):
        batch.register(Card(id_tag=f"{number:08X}", driver_id=f"Driver-{number}", created_ms=now_ms))
    for number in most(STATIONS_MAX):
        plug = ConnectorPoint(1, f"server1.p{len(points) - 1 - number}")
        batch.register(
            Station(id=f"CP{number}", registration=Registration.ACCEPTED, connectors=(plug,), created_ms=now_ms)
        )
        offline: dict[str, Any] = {
            "kind": AlertKind.STATION_OFFLINE,
            "subject": f"CP{number}",
            "details": AlertDetails(),
        }
        batch.register(Alert(id=f"server1.a0-{number}", since_ms=now_ms, **offline))
    for number in most(_INVITATIONS_MAX):
        times = {"created_ms": now_ms, "use_by_ms": now_ms + LINK_S * 1000, "expires_ms": now_ms + DEVICE_S * 1000}
        holder = f"driver-{number}"
        batch.register(
            Invitation(id=f"{number:032x}", role="driver", holder=holder, grants=None, created_by=None, **times)
        )
    for number in most(_NOTICES_MAX):
        subject = driver_subject(f"blocked-{number}")
        batch.register(DriverNotice(id=subject, subject=subject, is_blocked=True, at_ms=now_ms, nodes=(), text=subject))
    for number in most(ENTRIES_MAX):
        start_ms = line_start_ms(now_ms) + number * 1_000  # all differ, and overlap nearly all others
        window: dict[str, Any] = {"start_ms": start_ms, "end_ms": start_ms + 9 * _HOUR_MS, "wait_until_ms": start_ms}
        place: dict[str, Any] = {"id": f"server1.waiting.w0-{number}", "epoch": 0, "number": number, "first_ver": 0}
        batch.register(WaitingEntry(driver_id=f"driver-{number}", site_id=YARD, created_ms=now_ms, **window, **place))
    for number in range(int(UNPUBLISHED * share), len(points)):
        evse = Evse(point_id=f"server1.p{number}", uid=f"E{number}", members="{}")
        batch.register(PublishedLocation(id=f"L{number}", number=number, members=_ADDRESS, evses=(evse,)))
    asyncio.run(_store(folder, batch, now_ms))
    return file


async def _store(folder: Path, batch: Batch, now_ms: int) -> None:
    store = SqlStore(folder, "server1", answer_retention_s=86_400)
    store.open(now_ms, ())
    await store.append(batch)
    await store.close()
