"""Energy from the register of a station's meter, which begins at any value and may be reset, misread, or reported late.

Samples give the energy while a charge runs (``with_register``). Its start and stop decide the bill (``with_stop``), because
some firmware counts samples on another scale. ``docs/reference/meter_readings.md`` has the rules as a table.

``CHARGE_WH`` is plausible between two readings within a minute, and for a whole charge whose samples are missing, or
are on another scale than its start.
"""

from dataclasses import replace

from nodes.domain.amounts import cost_minor, energy_limit_wh, plausible_energy_wh
from nodes.domain.frozen import replaced
from nodes.domain.session import Session

CHARGE_WH = 100_000
"""Energy that a car may take at once.

This much is believed even if the times rule it out, because a station's clock may be wrong.
"""
_STEP_WH = 25_000
"""Rise of the register that is always believed between two readings of a station whose clock runs."""
_LIFETIME_WH = 10**9
"""More energy than a connector delivers in its life.

Below this value, a start given in kWh could also explain samples that are 1,000 times as high.
"""
_POWER_W = 50_000
"""Lower bound for the power that a point is assumed to deliver: more than AC chargers do.

A point's power may be entered too low, and the delivered energy must still be billed.
"""
_JITTER_WH = 20
"""Tolerated difference between a meter register that stands still and samples in Wh or hundredths of a kWh."""
_CLOCK_MS = 60_000
"""Tolerance for stations' rounded timestamps: a step between readings may have taken this much longer than reported."""
_FROM_ZERO_MS = 86_400_000
"""Maximum time that counts for a step from a register of 0.

Otherwise a clock that is set forward by weeks would let the total register pass for one charge.
"""
_ONE_LEAP = 0
"""Marker in ``meter_peak_wh``: all the energy is one large step from a start at 0, so it may be the total register."""


def with_register(session: Session, at_ms: int, register_wh: int) -> Session:
    """Return the session updated with a sample of the meter's register.

    A sample that is older than the last sample changes nothing. But if the register was never reset and shows more, the
    sample is in fact newer, and a clock was set back.

    A register that goes back was reset, and counts from 0 again. But stations also report a single 0 between right
    values, or correct a reading by a little. A jump isn't billed: ``implausible_wh`` shows the jump until the next
    reading, which either returns to the old scale or counts on from the new scale.
    """
    last_wh = session.meter_stop_wh
    last_ms = _last_ms(session)
    if last_wh is None:  # the first reading
        return replace(session, metered_ms=at_ms, meter_start_wh=register_wh, meter_stop_wh=register_wh)
    if register_wh >= _LIFETIME_WH and 0 <= register_wh / 1_000 - last_wh < CHARGE_WH:
        register_wh //= 1_000  # watt-hours that are labelled as kWh
    if register_wh == last_wh:
        # Kept now and then, or else the jump that is believed would grow while a full car stands idle
        is_due = _deliverable_wh(session, at_ms - last_ms) > _STEP_WH and at_ms - last_ms > _CLOCK_MS
        return replace(session, metered_ms=at_ms) if is_due else session
    if at_ms < last_ms:
        # If the samples have counted from 0 since the start, that "reset" came before all of them.
        counts_from_0 = session.meter_peak_wh == session.meter_start_wh and register_wh < (session.meter_start_wh or 0)
        may_precede_reset = session.meter_peak_wh and not counts_from_0
        if register_wh < last_wh or may_precede_reset:
            return session
        at_ms = last_ms
    step_wh = _step_limit_wh(session, at_ms - last_ms)
    rise_wh = register_wh - last_wh
    energy_wh = session.energy_wh
    peak_wh = session.meter_peak_wh or None
    # After a start at 0, a large value is more likely the total register than energy.
    if last_wh == 0 and peak_wh is None:
        step_wh = min(step_wh, max(_STEP_WH, _deliverable_wh(session, at_ms - last_ms)))
    is_jump = last_wh == 0 or rise_wh > _deliverable_wh(session, at_ms - last_ms)
    if peak_wh is not None and is_jump and 0 <= register_wh - peak_wh <= step_wh:
        # It had not been reset.
        energy_wh = max(0, energy_wh - last_wh) + register_wh - peak_wh
        peak_wh = None
    elif (since_jump_wh := _since_jump_wh(session, register_wh, step_wh)) is not None:
        energy_wh += since_jump_wh
    elif rise_wh > step_wh:
        return replace(session, implausible_wh=rise_wh)
    elif rise_wh > 0:
        energy_wh += rise_wh
        if energy_wh == rise_wh == register_wh > _STEP_WH and peak_wh is None:
            peak_wh = _ONE_LEAP
    elif register_wh > last_wh // 2:
        energy_wh = max(0, energy_wh + rise_wh)  # corrected
    elif register_wh > step_wh:  # it can't have counted that far since a reset
        return replace(session, implausible_wh=register_wh)
    else:
        # The register was reset.
        energy_wh = energy_wh + register_wh
        peak_wh = last_wh
    return _with_reading(session, energy_wh, at_ms, register_wh, peak_wh)


def with_stop(session: Session, at_ms: int, stop_wh: int) -> Session:
    """Return the session after the register of its stop. If stop minus start isn't plausible, the samples decide."""
    start_wh = session.meter_start_wh
    last_wh = session.meter_stop_wh
    if start_wh is None or last_wh is None:
        return with_register(session, at_ms, stop_wh)
    at_ms = max(at_ms, _last_ms(session))
    if _has_not_moved(session, stop_wh):
        return _with_reading(session, 0, at_ms, stop_wh, None)
    if stop_wh == 0 and session.meter_peak_wh == _ONE_LEAP:  # nothing shows that the register has moved
        return _without_energy(session, at_ms)
    if _is_plausible_stop(session, at_ms, stop_wh):
        return _with_reading(session, stop_wh - start_wh, at_ms, stop_wh, None)
    if stop_wh < last_wh or stop_wh == start_wh:
        # The stop was not read, or it counts from 0: from the start, or from a reset. Either way the larger figure was delivered.
        counts_from_0 = stop_wh < start_wh and stop_wh <= last_wh // 2
        if counts_from_0 and stop_wh > _charge_limit_wh(session, at_ms):
            return replace(session, implausible_wh=stop_wh, metered_ms=at_ms)
        energy_wh = max(session.energy_wh, stop_wh) if counts_from_0 else session.energy_wh
        return _with_reading(session, energy_wh, at_ms, stop_wh, last_wh)
    read = replace(with_register(session, at_ms, stop_wh), metered_ms=at_ms)
    if start_wh == 0 and read.meter_stop_wh == stop_wh > read.energy_wh:
        return replace(read, meter_start_wh=stop_wh - read.energy_wh)  # the start had not been read
    return read


def within_power(session: Session) -> Session:
    """Return an ended session whose samples decide the bill, with at most the energy that its point can have delivered.

    ``implausible_wh`` shows the rest. After a start at 0, nothing is billed, because the samples may be the total register.
    A charge has no time to judge by if it is ``Session.is_untimed``, or if its station's clock has stood still.
    """
    last_ms = _last_ms(session)
    duration_ms = last_ms - session.started_ms
    possible_wh = plausible_energy_wh(session.max_power_w, duration_ms + _CLOCK_MS, None)
    is_untimed = session.is_untimed or duration_ms < _CLOCK_MS
    if session.energy_wh <= possible_wh or is_untimed:
        return session
    if session.meter_start_wh == 0:
        return _without_energy(session, last_ms)
    return replace(with_energy(session, possible_wh), implausible_wh=session.reading_wh - possible_wh)


def _without_energy(session: Session, at_ms: int) -> Session:
    """Return the session at its start of 0, with what its samples have counted as implausible."""
    return replace(_with_reading(session, 0, at_ms, 0, None), implausible_wh=session.energy_wh)


def with_energy(session: Session, energy_wh: int) -> Session:
    """Return a copy of the session with ``energy_wh`` and the corresponding cost."""
    return replaced(session, energy_wh=energy_wh, cost_minor=cost_minor(energy_wh, session.price_per_kwh_minor))


def continues(session: Session, at_ms: int, register_wh: int, *, by_the_clock: bool) -> bool:
    """Whether a register value can follow a session's last reading or, on another scale than the samples, its start.

    With ``by_the_clock``, the time between the two values must suffice for the energy. Otherwise the station's clock
    may stand still.
    """
    limit = _deliverable_wh if by_the_clock else _step_limit_wh
    start_wh = session.meter_start_wh
    last_wh = session.meter_stop_wh
    if start_wh is None or last_wh is None:
        return not by_the_clock
    if 0 <= register_wh - last_wh <= limit(session, at_ms - _last_ms(session)):
        return True
    is_other_scale = last_wh - start_wh != session.energy_wh
    return is_other_scale and 0 <= register_wh - start_wh <= limit(session, at_ms - session.started_ms)


def _has_not_moved(session: Session, stop_wh: int) -> bool:
    """Whether a stop is the start's register but for jitter, and the samples have counted no more than their rounding."""
    start_wh = session.meter_start_wh or 0
    last_wh = session.meter_stop_wh or 0
    unit_wh = next((factor for factor in (1_000, 100) if last_wh % factor == 0), _JITTER_WH)
    is_rounding = session.energy_wh < unit_wh and abs(last_wh - start_wh) < unit_wh
    return start_wh // 2 < stop_wh <= start_wh <= stop_wh + max(unit_wh, 100) and is_rounding


def _is_plausible_stop(session: Session, at_ms: int, stop_wh: int) -> bool:
    """Whether stop minus start is the session's energy."""
    assert session.meter_start_wh is not None and session.meter_stop_wh is not None
    start_wh = session.meter_start_wh
    sampled_wh = session.energy_wh
    if stop_wh <= start_wh:  # after a power failure, stations repeat the start or send 0
        has_charged = 0 < sampled_wh <= _deliverable_wh(session, at_ms - session.started_ms)
        return stop_wh == start_wh and not has_charged
    shown_wh = session.meter_stop_wh + (session.implausible_wh or 0)
    is_untimed = at_ms - session.started_ms < _CLOCK_MS and stop_wh <= CHARGE_WH
    if start_wh == 0 and stop_wh >= shown_wh > sampled_wh and not is_untimed:
        return False  # the stop is on the scale of the samples, and the start isn't: it had not been read
    if sampled_wh and session.meter_stop_wh == start_wh + sampled_wh:  # the samples are on the scale of the start
        return stop_wh - session.meter_stop_wh <= _step_limit_wh(session, at_ms - _last_ms(session))
    return stop_wh - start_wh <= max(_charge_limit_wh(session, at_ms), sampled_wh + _STEP_WH)


def _since_jump_wh(session: Session, register_wh: int, step_wh: int) -> int | None:
    """Return how far a register has counted on from the preceding jump.

    None without a jump, or if it hasn't counted on.
    """
    if session.implausible_wh is None or session.meter_stop_wh is None:
        return None
    is_up = register_wh > session.meter_stop_wh
    since_wh = register_wh - session.implausible_wh - (session.meter_stop_wh if is_up else 0)
    return since_wh if 0 <= since_wh <= step_wh else None


def _with_reading(session: Session, energy_wh: int, at_ms: int, register_wh: int, peak_wh: int | None) -> Session:
    read = with_energy(session, energy_wh)  # a copy
    read.implausible_wh = None
    read.metered_ms = at_ms
    read.meter_stop_wh = register_wh
    read.meter_peak_wh = peak_wh
    return read


def _last_ms(session: Session) -> int:
    return session.started_ms if session.metered_ms is None else session.metered_ms


def _deliverable_wh(session: Session, duration_ms: int) -> int:
    """Return the maximum energy that the point can deliver in ``duration_ms``."""
    return energy_limit_wh(max(_POWER_W, 2 * session.max_power_w), max(0, duration_ms) + _CLOCK_MS)


def _step_limit_wh(session: Session, duration_ms: int) -> int:
    """Return the largest rise that is believed between two readings. Within a minute, the station's clock may stand still."""
    if duration_ms < _CLOCK_MS:
        return CHARGE_WH
    if session.meter_stop_wh == 0:
        duration_ms = min(duration_ms, _FROM_ZERO_MS)
    longest_wh = max(CHARGE_WH, energy_limit_wh(2 * session.max_power_w, duration_ms + _CLOCK_MS))
    return min(max(_STEP_WH, _deliverable_wh(session, duration_ms)), longest_wh)


def _charge_limit_wh(session: Session, at_ms: int) -> int:
    """Return the maximum energy that is believed of a whole charge."""
    return max(CHARGE_WH, _step_limit_wh(session, at_ms - session.started_ms))
