"""Volleys: many requests that are due at one moment, or evenly spread over a period."""

from collections.abc import Generator, Iterable
from functools import partial
from typing import Any, NamedTuple

from simpy.events import Event

from nodes.requests.request import Request
from sim.fleet.client.request_client import Identity, RequestClient
from sim.records.history import Json


class Call(NamedTuple):
    """A request, with the other arguments of ``RequestClient.send``."""

    caller: Identity
    f: str
    node_id: str
    request: Request
    value: Json


class Volleys:
    """Sends volleys in virtual time, where sending takes no time. ``HttpVolleys`` adds the preparation for real nodes."""

    def __init__(self, client: RequestClient) -> None:
        self._client = client

    def time_to_prepare(self, due_s: float, size: int) -> Event:
        """Return an event for the moment at which ``send`` must begin, for a volley of ``size`` requests."""
        return self._at(due_s - self._lead_s(size))

    def send(
        self, calls: Iterable[Call], size: int, due_s: float, within_s: float
    ) -> Generator[Event, Any, list[tuple[Call, Event]]]:
        """Send ``size`` calls from ``due_s`` on, until the run closes. Return each with the event of its outcome."""
        sent: list[tuple[Call, Event]] = []

        def fire(together: list[Call], _: Event) -> None:
            """Send the calls that are due together, unless the run has closed."""
            if not self._client.closing.triggered:
                sent.extend(zip(together, self._fire(together), strict=True))

        lead_s = self._lead_s(size)
        together: list[Call] = []
        last_due = self._at(due_s)
        for place, call in enumerate(calls):
            call_due_s = due_s + within_s * place / size
            # The preparations are spread over half of the lead, so that they hold up no other request.
            prepare_s = call_due_s - lead_s * (1 - place / size / 2)
            if prepare_s > self._client.environment.now:
                yield self._at(prepare_s)
            if self._client.closing.triggered:
                break
            # Calls that are spread over a period get a timer each. Otherwise all join the first call's list and timer.
            if within_s or not together:
                together = []
                last_due = self._at(call_due_s)
                last_due.callbacks.append(partial(fire, together))
            self._prepare(call)
            together.append(call)
        yield last_due
        return sent

    def _at(self, time_s: float) -> Event:
        environment = self._client.environment
        return environment.timeout(max(0.0, time_s - environment.now))

    def _lead_s(self, size: int) -> float:
        """Return how long before its time a volley is prepared, in civil time."""
        del size
        return 0.0

    def _prepare(self, call: Call) -> None:
        """Do the work of a call that needn't wait for the call's time."""

    def _fire(self, calls: list[Call]) -> list[Event]:
        return [self._client.send_as_event(*call) for call in calls]
