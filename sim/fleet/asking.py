"""A driver who asks a node for any point of a site, and perhaps waits in its line."""

from collections.abc import Generator
from typing import Any

from simpy.events import Event

from nodes.domain.commands import ReserveAny
from nodes.domain.ids import is_entry_id
from nodes.requests.actions import LeaveLine, ReadEntry
from nodes.requests.request import Request
from sim.fleet.client.request_outcome import IN_LINE, RequestOutcome
from sim.fleet.driver import Driver
from sim.records.history import Json

_LOOKS_PER_NO_SHOW = 3
"""Number of times that a driver in line checks the app within ``no_show_s``.

The driver also checks whenever a vehicle leaves. The checks stand in for the notification mail.
"""
_PAUSE_S = (1.0, 300.0)
"""Shortest and longest time between two checks of the app."""
_RELOCATED = ("relocated", "point-retired")
"""Reasons for a reservation's end after which the node may have made a replacement."""


class Asker:
    """Obtains a reservation by asking for any point of a site, or for a place in line.

    The methods are parts of the vehicle's SimPy process.
    """

    def __init__(self, driver: Driver, point_id: str) -> None:
        """Prepare to ask for the site of ``point_id``, or to wait for the point itself if the point has no site."""
        self.has_left = False
        """Whether the driver has left the line, because they no longer want to charge."""
        self._driver = driver
        self._point_id = point_id
        city = driver.client.city
        self._site_id = city.site_ids.get(point_id)
        self._points = [point_id] if self._site_id is None else list(city.power_site_of[point_id].points)

    def find_reservation(self, wished_s: float) -> Generator[Event, Any, Json | None]:
        """Ask until there is a reservation or a place in line, or attempts or patience are exhausted."""
        driver = self._driver
        plan = driver.plan
        until_s = wished_s + plan.patience_s
        while not driver.client.closing.triggered:
            outcome = yield from self._ask(max(wished_s, driver.now_s), until_s)
            if outcome.kind == "ok":
                return dict(outcome.body)
            if outcome.error == IN_LINE:
                return (yield from self._wait(outcome.body))
            if driver.attempts >= plan.attempts_max:
                break
            yield from driver.think()
            if driver.now_s > until_s:
                break
        return None

    def find_replacement(self, lost: Json) -> Generator[Event, Any, Json | None]:
        """Return the reservation that replaces a relocated one, perhaps after a wait in line; None if there is none."""
        ended = yield from self._driver.read(lost["id"])
        if ended is None or ended["reason"] not in _RELOCATED:
            return None
        # The driver asks again. The refusal names the entry or the reservation that the node has made.
        outcome = yield from self._ask(self._driver.now_s, self._driver.now_s)
        if outcome.kind == "ok":
            return dict(outcome.body)
        if outcome.error != "already-booked":
            return None
        booking_id = outcome.body["booking_id"]
        if not is_entry_id(booking_id):
            return (yield from self._driver.read(booking_id))
        return (yield from self._wait({"id": booking_id, "status": "WAITING", "wait_until_ms": lost["end_ms"]}))

    def _ask(self, start_s: float, until_s: float) -> Generator[Event, Any, RequestOutcome]:
        """Ask for any point of the site from ``start_s`` on. A driver who joins the line waits until ``until_s``."""
        driver = self._driver
        plan = driver.plan
        driver.attempts += 1
        value: Json = {"driver_id": driver.id}
        if start_s <= driver.now_s and plan.leaves_s is None:
            value["duration_s"] = round(plan.stay_s)
        else:
            start_ms, end_ms = driver.window(start_s, plan.end_of_stay_s(start_s))
            value |= {"start_ms": start_ms, "end_ms": end_ms}
        value |= {"point_id": self._point_id} if self._site_id is None else self._at_site()
        if plan.asks_for == "line":
            value |= {"wait": True, "wait_until_ms": driver.civil_ms(until_s)}
        request = Request(self._site_id or self._point_id, ReserveAny(**value), driver.new_key())
        return (yield from driver.send_with_retries("reserve", request, value))

    def _at_site(self) -> Json:
        """Name the site, and the drawn point's connector unless the vehicle can use all."""
        by_id = self._driver.client.city.by_id
        usable = self._driver.plan.connectors
        fits_all = usable is None or all(by_id[point_id].connector in usable for point_id in self._points)
        return {"site_id": self._site_id} | ({} if fits_all else {"connector": by_id[self._point_id].connector})

    def _wait(self, entry: Json) -> Generator[Event, Any, Json | None]:
        """Poll a waiting entry until the entry has ended, or leave the line. Return the resulting
        reservation, if any.
        """
        driver = self._driver
        client = driver.client
        until_s = driver.simulated_s(entry["wait_until_ms"])
        leaves_s = driver.rng.uniform(driver.now_s, until_s) if driver.plan.cancels else until_s
        while entry["status"] == "WAITING" and driver.now_s < leaves_s and not client.closing.triggered:
            yield from self._pause(leaves_s)
            action = ReadEntry(entry["id"], driver.id)
            value = {"what": "entry", "entry": entry["id"]}
            read = yield from driver.send_with_retries("read", Request(entry["id"], action), value)
            entry = read.body if read.kind == "ok" else entry
        if entry["status"] == "WAITING":
            leave = Request(entry["id"], LeaveLine(entry["id"], driver.id), if_version=entry.get("version"))
            left = yield from driver.send_with_retries("leave", leave, {"entry": entry["id"]})
            entry = left.body if isinstance(left.body, dict) else entry  # the refusal names the reservation, too
            self.has_left = left.kind == "ok" and driver.plan.cancels
        reservation_id = entry.get("reservation_id")
        if reservation_id is None:
            return None
        return (yield from self._driver.read(reservation_id))

    def _pause(self, until_s: float) -> Generator[Event, Any]:
        """Wait until the next check of the app: in time for a reservation that was made, or when a vehicle leaves."""
        client = self._driver.client
        no_show_s = client.city.by_id[self._point_id].term_ms("no_show_s") / 1000
        shortest_s, longest_s = _PAUSE_S
        pause_s = min(max(shortest_s, no_show_s / _LOOKS_PER_NO_SHOW), longest_s, until_s - self._driver.now_s)
        freed = [client.queue.watch(client.environment, point_id) for point_id in self._points]
        yield from client.pause_until(client.environment.any_of(freed), pause_s)
