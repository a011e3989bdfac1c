"""Computes the energy between the readings of a meter's register, which is a running total."""

from collections.abc import Iterator
from itertools import pairwise
from math import ceil, fsum, inf, isnan
from statistics import median_low

from nodes.features.series_files.entries import HOUR_S, SHORTEST_DAY_S, Entry

_DIP_ROWS_MAX = 100
"""Maximum length of a dip, in rows.

A running total that recovers within so many rows and an hour was misreported, not reset.
"""
_GLITCH_FACTOR = 4
"""Factor by which the jump of a glitch exceeds the register's real rise during the glitch."""
_COARSE_TICKS = 5
"""Largest usual rise between two readings at which a register counts as coarse, in the register's smallest steps."""
_READINGS_MIN = 20
"""Minimum number of readings from which a register's smallest step can be inferred."""
_STILL_MAX_S = 4 * HOUR_S
"""Longest time over which one step of a coarse register is spread."""
_QUARTER_S = 900


def only_rises(numbers: list[float]) -> bool:
    """Whether numbers rise like a running total.

    Resets, as of a day's yield at midnight, and rare errors are tolerated.
    """
    rises = [after - before for before, after in pairwise(numbers) if after > before]
    falls = [(before, after) for before, after in pairwise(numbers) if after < before]
    if rises and not falls and min(numbers) > 100 * max(rises):  # even in a few rows
        return True
    fallen = sum(before - after for before, after in falls)
    # The largest rise doesn't count, because a load may end with a heater on.
    if len(rises) >= 20 and sum(rises) - max(rises) > 2 * fallen:  # a jittery total
        return True
    are_resets = all(after <= before / 10 for before, after in falls)
    rises_per_fall = 4 if are_resets else 10
    return len(rises) >= rises_per_fall * (len(falls) + 1)


def differences(entries: list[Entry], notes: list[str], *, is_at_end: bool) -> list[Entry]:
    """Return the energy between the readings of a running total. A reset, or over 23 hours without a reading, is a gap."""
    readings = [
        entry._replace(from_s=entry.until_s) if is_at_end and entry.until_s < inf else entry
        for entry in entries
        if not isnan(entry.value)
    ]
    kept = _without_glitches(readings, notes)

    # Where some readings are missing, the energy is known, and only its time isn't.
    usual_s = median_low([after.from_s - before.from_s for before, after in pairwise(kept)] or [inf])
    longest_s = SHORTEST_DAY_S if usual_s <= HOUR_S else HOUR_S
    pairs = [
        (before, after)
        for before, after in pairwise(kept)
        if after.value >= before.value and 0 < after.from_s - before.from_s <= longest_s
    ]
    if any(after.from_s - before.from_s > HOUR_S and after.value > before.value for before, after in pairs):
        notes.append("the energy of gaps between its readings is spread evenly, which may hide peaks")
    energies = [entry for before, after in pairs for entry in _spread(before, after)]
    rises = [entry.value for entry in energies if entry.value > 0]
    if len(energies) < _READINGS_MIN or not rises:
        return energies
    tick = min(round(after.value - before.value, 6) for before, after in pairs if after.value > before.value)
    if median_low(rises) > _COARSE_TICKS * tick:
        return energies
    smoothed = _by_quarters(_with_ticks_spread(energies, tick))
    if smoothed != energies:
        notes.append(f"its register counts in steps of {tick:g} Wh, so each step is spread over the time before it")
    return smoothed


def _without_glitches(readings: list[Entry], notes: list[str]) -> list[Entry]:
    """Leave out readings that are far too high or too low, after which the register goes on from its former value."""
    kept = readings[:1]
    at = 1
    while at < len(readings):
        at = _end_of_glitch(readings, at)
        kept.append(readings[at])
        at += 1
    if left_out := len(readings) - len(kept):
        notes.append(f"its register jumps away and back, so {left_out:,} of its readings are left out")
    return kept


def _end_of_glitch(readings: list[Entry], first: int) -> int:
    """Return the index after a glitch that begins at ``first``, or ``first`` if no glitch begins there.

    A glitch ends with a jump back, or is a dip that ends within an hour. After a reset, a register comes back slowly.
    """
    before = readings[first - 1].value
    from_s, _, _, glitch = readings[first]
    jump = abs(glitch - before)
    for at in range(first, len(readings) - 1):
        if abs(readings[at].value - glitch) >= jump / 2:
            goes_on = 0 < before <= readings[at].value <= readings[at + 1].value
            real_rise = readings[at + 1].value - before
            if goes_on and jump > _GLITCH_FACTOR * real_rise:
                return at
            break
    soon = enumerate(readings[first : first + _DIP_ROWS_MAX], first)
    return next((at for at, later in soon if later.value >= before and later.from_s <= from_s + HOUR_S), first)


def _with_ticks_spread(energies: list[Entry], tick: float) -> list[Entry]:
    """Spread a register's smallest step over the time in which the register stood still, because that energy flowed then."""
    result: list[Entry] = []
    for entry in energies:
        first = len(result)
        while (
            entry.value
            and first
            and entry.until_s - result[first - 1].from_s <= _STILL_MAX_S
            and not energies[first - 1].value
        ):
            first -= 1
        result.append(entry._replace(value=entry.value - min(tick, entry.value)))
        length_s = fsum(part.until_s - part.from_s for part in result[first:])
        for at in range(first, len(result)):
            share = (result[at].until_s - result[at].from_s) / length_s
            result[at] = result[at]._replace(value=round(result[at].value + share * min(tick, entry.value), 6))
    return result


def _by_quarters(energies: list[Entry]) -> list[Entry]:
    """Join the intervals that begin in the same quarter of an hour.

    A step within seconds would otherwise be a huge power.
    """
    result: list[Entry] = []
    for entry in energies:
        last = result[-1] if result else None
        is_joined = (
            last is not None
            and last.until_s == entry.from_s
            and entry.until_s - last.from_s <= HOUR_S
            and (last.from_s // _QUARTER_S == entry.from_s // _QUARTER_S or last.until_s - last.from_s < _QUARTER_S / 2)
        )
        if last is not None and is_joined:
            result[-1] = last._replace(until_s=entry.until_s, value=round(last.value + entry.value, 6))
        else:
            result.append(entry)
    return result


def _spread(before: Entry, after: Entry) -> Iterator[Entry]:
    """Yield the energy between two readings in equal parts of an hour or less."""
    parts = ceil((after.from_s - before.from_s) / HOUR_S)
    edges_s = [before.from_s + ceil((after.from_s - before.from_s) * at / parts) for at in range(parts)]
    for from_s, until_s in pairwise([*edges_s, after.from_s]):
        yield Entry(from_s, after.line, until_s, round((after.value - before.value) / parts, 6))
