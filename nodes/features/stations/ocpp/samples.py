"""Extracts the stored parts of meter values besides the energy register: power, current, state of charge, signed
values.
"""

import math
from collections.abc import Iterable, Sequence
from dataclasses import replace

from nodes.domain.json_object import Json
from nodes.domain.session import Session
from nodes.domain.stations.ocmf import SignedValue
from nodes.domain.stations.readings import Reading
from nodes.features.stations.ocpp.messages import TransactionReport
from nodes.features.stations.ocpp.times import UnreadableTime, read_time

_MEASURANDS: dict[str, tuple[int, dict[str | None, int], int]] = {
    "Power.Active.Import": (0, {None: 1, "W": 1, "kW": 1000}, 10_000_000),
    "Current.Import": (1, {None: 1000, "A": 1000}, 10_000_000),
    "SoC": (2, {None: 1, "Percent": 1, "%": 1}, 100),
}
"""The stored measurands, each with the index among a ``Reading``'s samples, factors by unit, and the largest
plausible value.
"""
_MULTIPLIER_MAX = 15
_SIGNED_CHARS_MAX = 32_000
"""Maximum length of a signed value with its key.

Records have about 500 characters. A record with a whole transaction's readings, in hexadecimal, may have 20,000.
"""
_CLOCK_MS = 60_000
"""How far outside its session a sample's time may be."""
_NONE: Json = {}


def samples_of(meter_values: Iterable[Json], now_ms: int) -> tuple[tuple[Reading, ...], tuple[SignedValue, ...]]:
    """Return the readings without their registers, and the signed values. What is unreadable is left out."""
    moments: dict[str, tuple[dict[str | None, float], ...]] = {}  # some stations send each phase in a value of its own
    signed: list[SignedValue] = []
    for meter_value in meter_values:
        timestamp = meter_value["timestamp"]
        for sample in meter_value["sampledValue"]:
            if "signedMeterValue" in sample or sample.get("format") == "SignedData":
                signed += _signed(sample, _time_ms(timestamp, now_ms))
            if (measurand := _MEASURANDS.get(sample.get("measurand"))) is not None:
                place, factors, most = measurand
                if (value := _value(sample, factors)) is not None and 0 <= value <= most:
                    by_phase = moments.setdefault(timestamp, ({}, {}, {}))[place]
                    phase = sample.get("phase")
                    phase = phase and phase[:2]
                    if phase not in by_phase or sample.get("location", "Outlet") == "Outlet":
                        by_phase[phase] = value
    if not moments:
        return (), tuple(signed)
    readings = [
        Reading(_time_ms(timestamp, now_ms), None, _total(powers), _sum_of_phases(currents), _total(states))
        for timestamp, (powers, currents, states) in moments.items()
    ]
    return tuple(readings), tuple(signed)


def readings_for(
    session: Session, report: TransactionReport, registers: Sequence[tuple[int, int]], *, is_new: bool
) -> list[Reading]:
    """Return a session's readings in order: the matched registers, and the report's samples from the session's time."""
    by_time = dict(registers)
    # A time that is still to come was replaced by now, so a repetition has another one.
    if not (is_new or session.is_open):
        by_time = {at_ms: wh for at_ms, wh in registers if wh != session.meter_stop_wh and _is_during(session, at_ms)}
    elif report.stop_wh is not None:
        by_time[report.at_ms] = report.stop_wh
    readings = []
    for at_ms, _, power_w, current_ma, soc in report.samples:
        register_wh = by_time.pop(at_ms, None)
        if register_wh is not None or _is_during(session, at_ms):
            readings.append(Reading(at_ms, register_wh, power_w, current_ma, soc))
    readings += (Reading(at_ms, register_wh) for at_ms, register_wh in by_time.items())
    return readings if len(readings) < 2 else sorted(readings, key=lambda reading: reading.at_ms)


def signed_for(session: Session, signed: Iterable[SignedValue], meter_keys: Sequence[str]) -> list[SignedValue]:
    """Return the signed values that belong to a session.

    Signed values name a card, so a closed session gets none from a later time.
    """
    keys = " ".join(meter_keys) or None
    return [
        replace(signed_value, operator_keys=keys)
        for signed_value in signed
        if session.is_open or _is_during(session, signed_value.at_ms)
    ]


def _is_during(session: Session, at_ms: int) -> bool:
    is_late = not session.is_open and at_ms > max(session.ended_ms or 0, session.metered_ms or 0) + _CLOCK_MS
    return at_ms >= session.started_ms - _CLOCK_MS and not is_late


def _value(sample: Json, factors: dict[str | None, int]) -> float | None:
    of_201 = sample.get("unitOfMeasure", _NONE)
    factor = factors.get(sample.get("unit") or of_201.get("unit"))
    multiplier = of_201.get("multiplier", 0)
    if factor is None or abs(multiplier) > _MULTIPLIER_MAX:
        return None
    value = sample["value"]
    try:
        return float(value.replace(",", ".") if isinstance(value, str) else value) * factor * math.pow(10, multiplier)
    except ValueError, OverflowError:
        return None


def _total(by_phase: dict[str | None, float]) -> int | None:
    """Return the value without a phase, or else the sum of the phases."""
    return round(by_phase[None]) if None in by_phase else _sum_of_phases(by_phase)


def _sum_of_phases(by_phase: dict[str | None, float]) -> int | None:
    """Return the sum of L1 to L3, or else the value without a phase, which for a current may be a mean."""
    if not by_phase:
        return None
    phases = [by_phase[name] for name in ("L1", "L2", "L3") if name in by_phase]
    total = sum(phases) if phases else by_phase.get(None)
    return None if total is None else round(total)


def _signed(sample: Json, at_ms: int) -> list[SignedValue]:
    of_201 = sample.get("signedMeterValue")
    data, key = (sample["value"], "") if of_201 is None else (of_201["signedMeterData"], of_201.get("publicKey", ""))
    is_storable = len(data) > 0 and len(data + key) <= _SIGNED_CHARS_MAX and "\0" not in data + key
    return [SignedValue(at_ms, sample.get("context"), data, key or None)] if is_storable else []


def _time_ms(timestamp: str, now_ms: int) -> int:
    try:
        return read_time(timestamp, now_ms)
    except UnreadableTime:
        return now_ms
