"""Reads ``stations.json``: the charging stations' own measurements, regardless of their reports to the nodes."""

from pathlib import Path
from typing import Any, NamedTuple

import orjson

from sim.audit.reading.rows import PointVersion
from sim.errors import AuditError

FILE = "stations.json"


class Transaction(NamedTuple):
    """A transaction as the station really measured it."""

    station: str
    id: str
    """The id that station and node use. In OCPP 1.6 the station doesn't know the id if the start's response
    was lost.
    """
    point: str
    card: str
    visitor: str | None
    """The driver whose vehicle was plugged in."""
    start_ms: int
    start_wh: int
    """The meter's register at the start."""
    end_ms: int | None
    end_wh: int | None
    reason: str | None
    is_forgotten: bool
    """Whether the station lost its memory before having reported everything."""
    is_start_zero: bool = False
    """Whether the firmware reported 0 in place of ``start_wh``."""
    stop: str = "sent"
    """Fate of the stop message: ``sent``, ``withheld`` or ``uncertain``.

    ``withheld``: the firmware never sent the stop. ``uncertain``: the firmware hung up after sending the stop, and a
    fault may have lost the message; or only a later reading without a transaction shows the end.
    """
    sampled_wh: int = 0
    """Energy that the station's other messages show, if the stop is ``withheld`` or ``uncertain``."""
    free_at: PointVersion | None = None
    """Version of the point when the node had known for three minutes that the car was gone."""
    unasked_from: PointVersion | None = None
    """Version of the point at the beginning of the last ten minutes in which energy flowed, and the node asked for no stop."""
    stops_before: int = 0
    """Number of the node's requests to stop this transaction, before the quiet period that ``unasked_from`` begins."""
    connector: int | None = None
    is_confirmed: bool | None = None
    """Whether the node answered the message about its end. None: the file doesn't say."""
    full_ms: int | None = None
    """Since when the vehicle asked for nothing, by the station's clock. None: it wanted power until the end."""
    told_cost: float | None = None
    """The last cost that a station of 2.0.1 was told, in the currency's major unit."""
    clock_skew_ms: int = 0
    """How far the station's clock is ahead."""
    left_ms: int | None = None
    """When the vehicle was unplugged."""
    behind_ms: int = 0
    """How much earlier than these times the station has reported the start: its clock was still to be set."""
    hidden_wh: int = 0
    """Energy that the vehicle took from the first sample to the last, if the register doesn't show the energy."""

    @property
    def energy_wh(self) -> int:
        """Energy that the meter counted."""
        return 0 if self.end_wh is None else self.end_wh - self.start_wh

    @property
    def due_wh(self) -> tuple[int, ...]:
        """The energies that may be billed, ascending: the meter's count or, without a stop, the station's reported
        energy.
        """
        without_stop = {"withheld": (self.sampled_wh,), "uncertain": (self.sampled_wh, self.energy_wh)}
        return without_stop.get(self.stop, (self.energy_wh,))


class Stations(NamedTuple):
    """All stations of a run."""

    cards: dict[str, str]
    """Drivers by card, as the operator registered them."""
    undelivered: dict[str, int]
    """Number of messages about transactions that each station could not deliver by the end of the run."""
    transactions: list[Transaction]
    unwarned: tuple[tuple[str, str], ...] = ()
    """Station and text of unreadable messages and rejected reservations about which its node showed no warning."""

    def driver_of(self, transaction: Transaction) -> str | None:
        """Return the driver who has to pay: the card's driver, or else the driver who plugged in.

        A start by app uses an identifier of the node's, which is no registered card.
        """
        return self.cards.get(transaction.card, transaction.visitor)


def read_stations(folder: Path) -> Stations | None:
    """Read the file of a run's folder; None: the run had no stations. Raises ``AuditError``."""
    path = folder / FILE
    if not path.exists():
        return None
    try:
        found: dict[str, Any] = orjson.loads(path.read_bytes())
        stations = found["stations"]
        return Stations(
            found["cards"],
            {station["id"]: station["undelivered"] for station in stations},
            [_transaction(station, transaction) for station in stations for transaction in station["transactions"]],
            tuple((station["id"], text) for station in stations for text in station.get("unwarned", ())),
        )
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise AuditError(f"{path}: {type(error).__name__}: {error}") from error


def read_accepted_starts(folder: Path) -> dict[str, list[float]]:
    """Return when each point's station has accepted a remote start, in the history's seconds, as far as the run says."""
    calls = folder / "ocpp.jsonl"
    if not (calls.exists() and (folder / FILE).exists()):
        return {}
    stations = orjson.loads((folder / FILE).read_bytes())["stations"]
    times_s: dict[str, list[float]] = {station["id"]: [] for station in stations}
    with calls.open("rb") as lines:
        for call in (orjson.loads(line) for line in lines if b"StartTransaction" in line):
            if (call["kind"], call["outcome"]) == ("command", "accepted"):
                times_s[call["station"]].append(call["at_s"])
    return {point: times_s[station["id"]] for station in stations for point in station.get("points", ())}


def _transaction(station: dict[str, Any], members: dict[str, Any]) -> Transaction:
    versions: dict[str, Any] = {name: tuple(members[name]) for name in ("free_at", "unasked_from") if name in members}
    is_start_zero = "start-from-zero" in station.get("quirks", ())
    return Transaction(
        station["id"], **members | versions, is_start_zero=is_start_zero, clock_skew_ms=station.get("clock_skew_ms", 0)
    )
