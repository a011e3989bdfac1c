"""What an operator has to know about a station: refused messages, doubtful bills."""

import logging

from nodes.ocpp.registry import StationRegistry
from nodes.ports import Clock

CONNECTION_REFUSED = "a connection was refused"
MAKE_LENIENT = "Make the station lenient to accept it"
NEEDS_RESTART = "it uses its new password only after a restart. Restart it when nobody charges"
"""Parts of warnings that are withdrawn when their cause is gone."""
_LOG_EVERY_MS = 60_000
"""A station that deviates from the standard does so in every message."""

_log = logging.getLogger(__name__)


class StationWarnings:
    """Keeps the last warning about one station, for the API, and logs it."""

    def __init__(self, station_id: str, registry: StationRegistry, clock: Clock) -> None:
        self.last: str | None = None
        self.last_ms: int | None = None
        self._id = station_id
        self._registry = registry
        self._clock = clock
        self._logged_ms = 0

    def keep(self, text: str) -> None:
        """Keep a warning without logging it."""
        self.last = "".join(each if each.isprintable() else "?" for each in text)  # it may quote the station
        self.last_ms = self._clock.now_ms()

    def withdraw(self, part: str) -> None:
        """Forget the last warning if it contains that text."""
        if self.last is not None and part in self.last:
            self.last = self.last_ms = None

    def warn(self, text: str) -> None:
        """Keep and log a warning."""
        self.keep(text)
        _log.warning("station %s: %s", self._id, self.last)

    def warn_of_message(self, text: str) -> None:
        """Keep a warning that may come with every message. It is logged now and then, and never for strangers."""
        now_ms = self._clock.now_ms()
        if self._id in self._registry.stations and not 0 <= now_ms - self._logged_ms < _LOG_EVERY_MS:
            self._logged_ms = now_ms
            self.warn(text)
        else:
            self.keep(text)
