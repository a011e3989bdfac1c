"""A site with two bays for the browser tests, and times relative to today."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import uuid4

from tests.nodes.web.browser_user import BrowserUser, is_conflict
from tests.nodes.web.network import HOUR_MS, ask, done, point

TODAY = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)


class CarPark:
    """A site with two bays, which belongs to one test."""

    def __init__(self, url: str) -> None:
        slug = f"park-{uuid4().hex[:8]}"
        self.url = url
        self.id = f"server1.{slug}"
        self.bays = [
            done(f"{url}/v1/points", "POST", point(f"{slug}-{number}", f"Bay {number}"))["id"] for number in (1, 2)
        ]
        done(f"{url}/v1/sites/{self.id}", "PUT", {"name": "Staff", "time_zone": "UTC", "points": self.bays})

    def book(self, driver: str, days: int, hours: tuple[int, int] = (8, 17)) -> Any:
        """Ask for any point, and return the reservation or the waiting entry."""
        window = {"start_ms": time_ms(days, hours[0]), "end_ms": time_ms(days, hours[1])}
        body = {"site_id": self.id, "driver_id": driver, "wait": True, **window}
        reply = ask(f"{self.url}/v1/reservations", "POST", body, Idempotency_Key=uuid4().hex)
        assert reply.status < 300, reply.body
        return reply.json

    def break_bay(self, index: int) -> None:
        done(f"{self.url}/v1/points/{self.bays[index]}", "PATCH", {"fault": "cable cut"})

    def reservations(self, driver: str) -> Any:
        return done(f"{self.url}/v1/reservations?driver_id={driver}&active=true")["items"]

    def open_first_bay(self, user: BrowserUser, driver: str) -> Any:
        return user.open(self.url, f"/ui/#/point/{self.bays[0]}", width=390, zone="UTC", driver=driver)

    def open_day(self, user: BrowserUser, days: int, expects: Callable[[str], bool] = is_conflict) -> Any:
        path = f"/ui/#/operator/reservations?site={self.id}&day={date_in(days)}"
        return user.open(self.url, path, width=390, zone="UTC", expects=expects)


def date_in(days: int) -> str:
    return f"{TODAY + timedelta(days):%Y-%m-%d}"


def time_ms(days: int, hour: int) -> int:
    return int((TODAY + timedelta(days)).timestamp() * 1000) + hour * HOUR_MS
