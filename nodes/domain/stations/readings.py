"""The readings and signed values of a session, and which of them are kept. No bill depends on them."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from nodes.domain.session import Session
from nodes.domain.stations.meter import with_register
from nodes.domain.stations.ocmf import SignedValue

READINGS_MAX = 5_000
"""Number of a session's readings that are kept in full: three days at one a minute.

As many again are kept at intervals of ``_SPARSE_MS``. After these, only the reading of the stop is kept.
"""
_SPARSE_MS = 900_000
SIGNED_MAX = 200
"""Maximum number of signed samples of a session. As many again are allowed for values of its beginning or end."""


class Reading(NamedTuple):
    """The values that were measured at one moment. A value that wasn't sent is None."""

    at_ms: int
    register_wh: int | None = None
    """The register as the meter shows it. Without a station: the energy since the session's start."""
    power_w: int | None = None
    current_ma: int | None = None
    """The current, summed over the phases."""
    soc: int | None = None
    """State of charge in percent."""

    def over(self, earlier: Reading) -> Reading:
        """Return this reading, with missing values filled in from an earlier report of the same moment."""
        return Reading(
            self.at_ms, *(old if new is None else new for new, old in zip(self[1:], earlier[1:], strict=True))
        )


class Series:
    """Chooses the readings of one session that are written, in the order of their arrival."""

    __slots__ = ("_count", "_last", "_repeat", "_signed_count", "session_id")

    def __init__(self, session: Session) -> None:
        self.session_id = session.id
        # After a restart, the point's events since the session's first one stand for the readings that it has.
        self._count = max(0, session.seq - int(session.id.rpartition("-")[2]))
        self._signed_count = 0
        self._last = Reading(session.started_ms, session.meter_start_wh)  # the session's row has it
        self._repeat: Reading | None = None

    @property
    def repeat(self) -> Reading | None:
        """The last reading of a run of equal readings. It isn't written until the run is over."""
        return self._repeat

    def kept(self, readings: Iterable[Reading], *, is_end: bool) -> list[Reading]:
        """Return the readings to write.

        Of a run of equal readings, only the first is written and, once the run is over, the last. So a car that stands
        full costs no writes.
        """
        kept: list[Reading] = []
        reading = None
        for reading in readings:
            last = self._last
            is_later = reading.at_ms > last.at_ms
            if reading[1:] == last[1:] and reading.at_ms >= last.at_ms:
                self._repeat = reading if is_later else self._repeat
                continue
            if self._count >= READINGS_MAX:
                self._repeat = None
                if self._count >= 2 * READINGS_MAX or reading.at_ms < last.at_ms + _SPARSE_MS:
                    continue
            if reading.at_ms >= last.at_ms:
                if self._repeat is not None:
                    kept.append(self._repeat)
                    self._count += 1
                self._last = reading
                self._repeat = None
            kept.append(reading)
            self._count += 1
        if is_end and reading is not None and reading not in kept[-1:]:
            kept.append(reading)
        return kept

    def kept_signed(self, values: Iterable[SignedValue]) -> Iterator[SignedValue]:
        """Yield the signed values to write."""
        for value in values:
            if self._signed_count < (SIGNED_MAX if value.is_sample else 2 * SIGNED_MAX):
                self._signed_count += 1
                yield value


def with_energies(session: Session, stored: Sequence[Reading]) -> list[tuple[Reading, int | None]]:
    """Return a session's readings from its start, each with the energy charged so far.

    The energy is None if the register is missing or implausible.
    """
    start_wh = 0 if session.station_id is None else session.meter_start_wh
    readings = list(stored)
    if start_wh is not None and not (readings and readings[0].at_ms <= session.started_ms):
        readings.insert(0, Reading(session.started_ms, start_wh))
    if start_wh is None:
        return [(reading, None) for reading in readings]
    stop_wh = start_wh + session.energy_wh
    if session.station_id is None or session.meter_stop_wh == stop_wh:
        return [
            (reading, wh - start_wh if (wh := reading.register_wh) is not None and start_wh <= wh <= stop_wh else None)
            for reading in readings
        ]
    # The register was reset or has jumped: count as the bill did.
    read = replace(session, energy_wh=0, implausible_wh=None, metered_ms=None, meter_peak_wh=None)
    read.meter_stop_wh = start_wh
    found: list[tuple[Reading, int | None]] = []
    for reading in readings:
        if reading.register_wh is not None:
            read = with_register(read, reading.at_ms, reading.register_wh)
        if reading is readings[-1] and reading.register_wh == session.meter_stop_wh:
            found.append((reading, session.energy_wh))
        else:
            found.append((reading, read.energy_wh if read.meter_stop_wh == reading.register_wh else None))
    return found
