"""Warnings to the operator about a station, such as refused messages and doubtful bills."""

import logging
from collections.abc import Callable
from typing import NamedTuple

from nodes.domain.alerts import AlertDetails, AlertKind
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock

CONNECTION_REFUSED = "a connection was refused"
MAKE_LENIENT = "Make the station lenient to accept it"
NEEDS_RESTART = "it uses its new password only after a restart. Restart it when nobody charges"
CARD_REMAINS = "a blocked or deleted card may still charge here offline"
"""Parts of the texts of warnings that are withdrawn when the cause is gone."""
_WITHDRAWN = (CONNECTION_REFUSED, MAKE_LENIENT, NEEDS_RESTART, CARD_REMAINS)
_LOG_EVERY_MS = 60_000
"""Minimum interval for logging warnings about messages.

A station that deviates from the standard does so in every message.
"""
_LOG_HARMLESS_EVERY_MS = 86_400_000

OpenAlert = Callable[[AlertKind, str, AlertDetails], None]
"""Opens an alert of a kind, about a subject."""

MISDATED = "session {} may be dated by a wrong clock. Check its price and its driver"
STEPPED = "the price of {} may depend on a step of the node's clock. Check its times and its tariff"
_log = logging.getLogger(__name__)


class _Warning(NamedTuple):
    text: str
    at_ms: int


class StationWarnings:
    """Keeps the last warning about one station, for the API, and logs it.

    A warning about money also opens an alert, because the next warning replaces it.

    A harmless deviation is shown only while there is no other warning. When a warning is withdrawn, the previous
    warning is shown again.
    """

    def __init__(
        self, station_id: str, registry: StationRegistry, clock: Clock, open_alert: OpenAlert | None = None
    ) -> None:
        self._open_alert = open_alert
        self._id = station_id
        self._registry = registry
        self._clock = clock
        self._warnings: dict[str, _Warning] = {}
        """The last warning that contains each part of ``_WITHDRAWN``, and the last other warning. Oldest first."""
        self._harmless: _Warning | None = None
        self._logged_ms: dict[int, int] = {}
        """When a warning was last logged, by the logging interval of its kind."""

    @property
    def last(self) -> str | None:
        """The warning to show."""
        return None if (shown := self._shown()) is None else shown.text

    @property
    def last_ms(self) -> int | None:
        """When the warning to show last occurred."""
        return None if (shown := self._shown()) is None else shown.at_ms

    def keep(self, text: str) -> None:
        """Keep a warning without logging it."""
        kind = next((part for part in _WITHDRAWN if part in text), "")
        self._warnings.pop(kind, None)
        self._warnings[kind] = _Warning(_printable(text), self._clock.now_ms())

    def withdraw(self, part: str) -> None:
        """Forget the warnings whose text contains ``part``."""
        self._warnings = {kind: warning for kind, warning in self._warnings.items() if part not in warning.text}

    def warn(self, text: str) -> None:
        """Keep and log a warning."""
        self.keep(text)
        _log.warning("station %s: %s", self._id, self.last)

    def doubt(self, text: str, subject: str) -> None:
        """Keep and log a warning about a session or a bill, and open an alert."""
        self.warn(text)
        self.alert(text, subject)

    def alert(self, text: str, subject: str, kind: AlertKind = AlertKind.DOUBTFUL_BILL) -> None:
        """Open an alert, unless no operator has stored the station. The text must not quote the station."""
        if self._open_alert is not None and self._id in self._registry.stations:
            self._open_alert(kind, subject, AlertDetails(station_id=self._id, fault=text))

    def warn_of_message(self, text: str) -> None:
        """Keep a warning that may come with every message.

        It is logged at most once a minute, and only for stored stations.
        """
        self.keep(text)
        self._log_now_and_then(text, _LOG_EVERY_MS)

    def warn_of_harmless(self, text: str) -> None:
        """Keep a deviation that needs no action. It is logged at most once a day, and only for stored stations."""
        self._harmless = _Warning(_printable(text), self._clock.now_ms())
        self._log_now_and_then(text, _LOG_HARMLESS_EVERY_MS)

    def _log_now_and_then(self, text: str, every_ms: int) -> None:
        now_ms = self._clock.now_ms()
        logged_ms = self._logged_ms.get(every_ms)
        if self._id in self._registry.stations and (logged_ms is None or not 0 <= now_ms - logged_ms < every_ms):
            self._logged_ms[every_ms] = now_ms
            _log.warning("station %s: %s", self._id, _printable(text))

    def _shown(self) -> _Warning | None:
        if self._warnings:
            return next(reversed(self._warnings.values()))
        station = self._registry.find(self._id)
        return None if station is not None and station.lenient else self._harmless


def _printable(text: str) -> str:
    """Return a text that may quote the station, without control characters."""
    return text if text.isprintable() else "".join(character if character.isprintable() else "?" for character in text)
