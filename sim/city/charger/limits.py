"""Charging profiles: how much power a connector may give, and when that changes."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from sim.city.charger.times import to_ms

VOLTAGE_V = 230
OWN_LIMIT_A = 8
"""Current limit of the default profile that an installer has left in a station."""
_RECURRENCE_MS = {"Daily": 86_400_000, "Weekly": 604_800_000}


class Purpose(IntEnum):
    """The scope of a charging profile."""

    STATION = 0
    """All connectors of the station together."""
    DEFAULT = 1
    """Transactions without a transaction profile."""
    TRANSACTION = 2


PURPOSES = {
    "ChargePointMaxProfile": Purpose.STATION,
    "ChargingStationMaxProfile": Purpose.STATION,
    "ChargingStationExternalConstraints": Purpose.STATION,
    "TxDefaultProfile": Purpose.DEFAULT,
    "TxProfile": Purpose.TRANSACTION,
}


@dataclass(frozen=True, slots=True)
class Profile:
    """A charging profile of either OCPP version."""

    id: int
    connector_id: int
    """The connector to which the profile applies; 0 means all connectors."""
    purpose: Purpose
    stack_level: int
    transaction: str | None
    """Key of the only transaction to which the profile applies, or None."""
    start_ms: int | None
    """Start of the schedule; None means the start of the transaction."""
    duration_ms: int | None
    recurrence_ms: int | None
    valid_from_ms: int
    valid_to_ms: int | None
    periods: tuple[tuple[int, int], ...]
    """Each period's offset from the schedule's start in ms, and limit in W."""
    content: dict[str, Any]
    """The profile's JSON as received."""
    phases: int = 3
    """Number of phases that the first period may use."""
    unit: str = "W"
    names_phases: bool = False
    """Whether a period has ``numberPhases``."""

    def starts_ms(self, at_ms: int, transaction_start_ms: int) -> int:
        """Return the start of the schedule in force at ``at_ms``."""
        start_ms = transaction_start_ms if self.start_ms is None else self.start_ms
        if self.recurrence_ms is None:
            return start_ms
        return at_ms - (at_ms - start_ms) % self.recurrence_ms

    def limit_w(self, at_ms: int, transaction_start_ms: int) -> int | None:
        """Return the limit at a time; None if there is none."""
        if at_ms < self.valid_from_ms or (self.valid_to_ms is not None and at_ms >= self.valid_to_ms):
            return None
        passed_ms = at_ms - self.starts_ms(at_ms, transaction_start_ms)
        if passed_ms < 0 or (self.duration_ms is not None and passed_ms >= self.duration_ms):
            return None
        return next((limit_w for from_ms, limit_w in reversed(self.periods) if from_ms <= passed_ms), None)

    def changes_ms(self, at_ms: int, transaction_start_ms: int) -> Iterator[int]:
        """Yield the times at which the limit may change, up to and including the end of the schedule in force at
        ``at_ms``.
        """
        yield self.valid_from_ms
        if self.valid_to_ms is not None:
            yield self.valid_to_ms
        start_ms = self.starts_ms(at_ms, transaction_start_ms)
        yield from (start_ms + from_ms for from_ms, _ in self.periods)
        yield from (start_ms + length_ms for length_ms in (self.duration_ms, self.recurrence_ms) if length_ms)


def read_profile(
    content: dict[str, Any], connector_id: int, transaction: str | None, phases: int, voltage_v: int = VOLTAGE_V
) -> Profile:
    """Read a profile from a message. Raises ``ValueError`` with the reason if the station must reject the profile."""
    schedule = content["chargingSchedule"]
    if isinstance(schedule, list):  # 2.0.1, where more than one is for ISO 15118
        schedule = schedule[0]
    periods = schedule["chargingSchedulePeriod"]
    starts = [period["startPeriod"] for period in periods]
    if starts[:1] != [0] or starts != sorted(set(starts)):
        raise ValueError("the periods of a schedule begin at 0 and ascend")
    if any(period.get("numberPhases", 3) not in (1, 2, 3) for period in periods):
        raise ValueError("a period has one to three phases")
    start = schedule.get("startSchedule")
    kind = content["chargingProfileKind"]
    if kind == "Recurring" and (start is None or "recurrencyKind" not in content):
        raise ValueError("a recurring profile has a start and a recurrency kind")
    purpose = PURPOSES[content["chargingProfilePurpose"]]
    if purpose is Purpose.STATION and connector_id != 0:
        raise ValueError("a limit of the station is not for one connector")
    if purpose is Purpose.TRANSACTION and connector_id == 0:
        raise ValueError("a transaction's profile is for one connector")
    in_watts = schedule["chargingRateUnit"] == "W"
    duration_s = schedule.get("duration")
    return Profile(
        id=content["chargingProfileId"] if "chargingProfileId" in content else content["id"],
        connector_id=connector_id,
        purpose=purpose,
        stack_level=content["stackLevel"],
        transaction=transaction,
        start_ms=None if start is None or kind == "Relative" else to_ms(start),
        duration_ms=None if duration_s is None else duration_s * 1000,
        recurrence_ms=_RECURRENCE_MS[content["recurrencyKind"]] if kind == "Recurring" else None,
        valid_from_ms=to_ms(content["validFrom"]) if "validFrom" in content else 0,
        valid_to_ms=to_ms(content["validTo"]) if "validTo" in content else None,
        periods=tuple(
            (
                period["startPeriod"] * 1000,
                int(period["limit"] * (1 if in_watts else voltage_v * min(phases, period.get("numberPhases", 3)))),
            )
            for period in periods
        ),
        content=content,
        unit=schedule["chargingRateUnit"],
        phases=periods[0].get("numberPhases", 3),
        names_phases=any("numberPhases" in period for period in periods),
    )


def add_profile(profiles: Sequence[Profile], new: Profile) -> list[Profile]:
    """Return the profiles with ``new`` added.

    ``new`` replaces profiles with the same id, or the same connector, purpose, stack level and transaction.
    """
    place = new.connector_id, new.purpose, new.stack_level, new.transaction
    kept = [
        profile
        for profile in profiles
        if profile.id != new.id
        and (profile.connector_id, profile.purpose, profile.stack_level, profile.transaction) != place
    ]
    return [*kept, new]


@dataclass(frozen=True, slots=True)
class Charging:
    """The inputs, besides the profiles, for computing a connector's limit."""

    connector_id: int
    """The connector's number; 0 means the whole station."""
    transaction: str | None
    start_ms: int
    """Beginning of the transaction."""
    power_w: int
    """The connector's maximum power."""
    sharing: int = 1
    """Number of connectors that share the station's limit."""


def limit_w(profiles: Iterable[Profile], charging: Charging, at_ms: int) -> int:
    """Return the power that a connector may give at a time.

    The lowest of the connector's, the transaction's and the station's limit applies. Among profiles of the same
    purpose, the highest stack level counts.
    """
    found = _in_force(profiles, charging, at_ms)
    station = found.get(Purpose.STATION)
    own = found.get(Purpose.TRANSACTION) or found.get(Purpose.DEFAULT)
    limits = [charging.power_w]
    limits += [] if station is None else [station[0] // charging.sharing]
    limits += [] if own is None else [own[0]]
    return max(0, min(limits))


def own_profile(profiles: Iterable[Profile], charging: Charging, at_ms: int) -> Profile | None:
    """Return the profile in force for a transaction at a time: the transaction profile, or else the default profile."""
    found = _in_force(profiles, charging, at_ms)
    own = found.get(Purpose.TRANSACTION) or found.get(Purpose.DEFAULT)
    return None if own is None else own[1]


def _in_force(profiles: Iterable[Profile], charging: Charging, at_ms: int) -> dict[Purpose, tuple[int, Profile]]:
    """Return the limit in force at a time and its profile, by purpose."""
    found: dict[Purpose, tuple[int, Profile]] = {}
    for profile in sorted(profiles, key=lambda profile: (profile.stack_level, profile.connector_id)):
        limit = profile.limit_w(at_ms, charging.start_ms) if _applies(profile, charging) else None
        if limit is not None:
            found[profile.purpose] = limit, profile
    return found


def next_change_ms(profiles: Iterable[Profile], charging: Charging, after_ms: int) -> int | None:
    """Return the next time at which the limit may change, or None if the limit is final."""
    times = (
        time_ms
        for profile in profiles
        if _applies(profile, charging)
        for time_ms in profile.changes_ms(after_ms, charging.start_ms)
        if time_ms > after_ms
    )
    return min(times, default=None)


def schedule(profiles: Sequence[Profile], charging: Charging, from_ms: int, duration_ms: int) -> list[tuple[int, int]]:
    """Return the limits of a time span: the beginning of each after ``from_ms`` in ms, and the limit in W."""
    steps: list[tuple[int, int]] = []
    at_ms: int | None = from_ms
    while at_ms is not None and at_ms < from_ms + max(1, duration_ms):
        limit = limit_w(profiles, charging, at_ms)
        if not steps or steps[-1][1] != limit:
            steps.append((at_ms - from_ms, limit))
        at_ms = next_change_ms(profiles, charging, at_ms)
    return steps


def _applies(profile: Profile, charging: Charging) -> bool:
    if profile.purpose is not Purpose.STATION and charging.connector_id == 0:
        return False
    if profile.purpose is Purpose.TRANSACTION and profile.transaction not in (None, charging.transaction):
        return False
    return profile.connector_id in (0, charging.connector_id)
