"""Energy from the register of a station's meter, which begins at any value and may be reset, misread, or reported late."""

from dataclasses import replace

from nodes.domain.session import Session
from nodes.domain.tariff import cost_minor, energy_limit_wh

_CHARGE_WH = 100_000
"""What a car may take at once. More has to fit the time since the last reading."""
_POWER_W = 50_000
"""More than AC chargers deliver. A point's power may be entered too low, and what was delivered is billed."""
_CLOCK_MS = 60_000
"""How much longer a step may have taken than its times say: stations round them."""


def with_register(session: Session, at_ms: int, register_wh: int) -> Session:
    """Return the session after a reading. One that is older than the last one, or the same, changes nothing; but if a register
    that was never reset shows more, the reading is newer, and a clock was set back.

    A register that goes back was reset, and counts from 0 again; but stations also report a single 0 between right values,
    correct a reading by a little, or report a start at 0 without having read the meter. A reading that can't be right isn't
    billed; ``implausible_wh`` shows it until the next one.
    """
    last_wh = session.meter_stop_wh
    if last_wh is None:  # the first reading
        return replace(session, metered_ms=at_ms, meter_start_wh=register_wh, meter_stop_wh=register_wh)
    last_ms = session.started_ms if session.metered_ms is None else session.metered_ms
    if register_wh == last_wh:
        return session
    if at_ms < last_ms:
        if register_wh < last_wh or session.meter_peak_wh is not None:
            return session
        at_ms = last_ms
    most_wh = energy_limit_wh(max(_POWER_W, 2 * session.max_power_w), at_ms - last_ms + _CLOCK_MS)
    is_plausible = abs(register_wh - last_wh) <= max(_CHARGE_WH, most_wh)
    rise_wh, energy_wh = register_wh - last_wh, session.energy_wh
    start_wh, peak_wh = session.meter_start_wh, session.meter_peak_wh
    if peak_wh is not None and register_wh >= peak_wh and rise_wh > most_wh:
        energy_wh, peak_wh = energy_wh - last_wh + register_wh - peak_wh, None  # it had not been reset
    elif rise_wh > 0 and is_plausible:
        energy_wh += rise_wh
    elif rise_wh > 0 and start_wh == 0 and energy_wh == 0:
        start_wh = register_wh  # the start had not been read
    elif rise_wh > 0:
        return replace(session, implausible_wh=rise_wh)
    elif register_wh <= last_wh // 2:
        if register_wh > max(_CHARGE_WH, most_wh):  # it can't have counted that far since a reset
            return replace(session, implausible_wh=register_wh)
        energy_wh, peak_wh = energy_wh + register_wh, last_wh  # reset
    else:
        energy_wh = max(0, energy_wh + rise_wh)  # corrected
    return replace(
        with_energy(session, energy_wh),
        implausible_wh=None,
        metered_ms=at_ms,
        meter_start_wh=start_wh,
        meter_stop_wh=register_wh,
        meter_peak_wh=peak_wh,
    )


def with_energy(session: Session, energy_wh: int) -> Session:
    """Return the session with that energy, and what it costs."""
    return replace(session, energy_wh=energy_wh, cost_minor=cost_minor(energy_wh, session.price_per_kwh_minor))
