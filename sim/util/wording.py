"""Formats figures for every message, table and page of the laboratory, without exponents or floating-point noise."""

from collections.abc import Iterable, Sequence
from decimal import Decimal

NOTHING = "\N{EN DASH}"
"""Shown in place of a missing figure."""
LONG_MS = 10_000
"""Shortest time that is no longer written in milliseconds."""


def numeral(value: float, digits: int = 12, *, grouped: bool = True) -> str:
    """Format a number with significant ``digits``, never rounding before the point: ``1,000``, ``0.3``, ``0.00002``.

    The default shows a value as given by the user. Without ``grouped``, the result can be written in a scenario.
    """
    rounded = f"{value:.0f}" if abs(value) >= 10 ** (digits - 1) else f"{value:.{digits}g}"
    return format(Decimal(rounded) + 0, ",f" if grouped else "f")  # + 0: no sign of -0


def percent(part: float, digits: int = 3) -> str:
    """Format a share as a percentage with significant ``digits``: ``5 %``, ``0.02 %``, ``1,200 %``."""
    return f"{numeral(100 * part, digits)} %"


def flow_text(value: object) -> str:
    """Format plain data on one line, as in a scenario file: ``[a, b]``, ``{uniform: [0.3, 3]}``, ``true``."""
    match value:
        case None:
            return "null"
        case bool():
            return "true" if value else "false"
        case float():
            return numeral(value, grouped=False)
        case list() | tuple():
            return f"[{', '.join(map(flow_text, value))}]"
        case dict():
            return f"{{{', '.join(f'{name}: {flow_text(member)}' for name, member in value.items())}}}"
        case _:
            return str(value)


def whole(number: float | None) -> str:
    """Format a number without decimals: ``5,553``."""
    return NOTHING if number is None else f"{number:,.0f}"


def count(number: float, noun: str, plural: str = "") -> str:
    """Format a number with a noun: ``1 point``, ``60 points``. ``plural`` is for nouns that don't just add an s."""
    return f"{numeral(number)} {noun if number == 1 else plural or f'{noun}s'}"


def times(number: int) -> str:
    """Format a number of occurrences: ``once``, ``twice``, ``3 times``."""
    return {1: "once", 2: "twice"}.get(number, f"{number:,} times")


def decimal(number: float | None, digits: int = 1) -> str:
    """Format a number with ``digits`` decimals: ``4.7``."""
    return NOTHING if number is None else f"{number:,.{digits}f}"


def share(part: float, all_of: float) -> str:
    """Format a part of a whole as a percentage: ``8.5 %``.

    A share strictly between 0 and 1 never shows as 0 % or 100 %.
    """
    if not all_of:
        return NOTHING
    value = 100 * part / all_of
    if 0 < value < 0.05:
        return "< 0.1 %"
    if 99.95 <= value < 100:
        return "> 99.9 %"
    return f"{value:.0f} %" if value in (0, 100) else f"{value:,.1f} %"


def figure(value: float | None) -> str:
    """Format a number with three significant digits, or all digits before the point: ``0.982``, ``17.4``, ``6,454``."""
    return NOTHING if value is None else numeral(round(value, 9), 3)


def margin(value: float | None) -> str:
    """Format a limit's margin with a sign: ``+28.4``. Above 0, the limit holds."""
    if value is None:
        return NOTHING
    sign = "+" if value > 0 else "\N{MINUS SIGN}" if value < 0 else "\N{PLUS-MINUS SIGN}"
    return f"{sign}{figure(abs(value))}"


def size(number: float | None) -> str:
    """Format a number of bytes: ``0.4 MB``, ``12.3 MB``."""
    return NOTHING if number is None else f"{number / 1e6:,.1f} MB"


def milliseconds(value: float | None) -> str:
    """Format milliseconds without the unit, with about three significant digits: ``0.42``, ``7.99``, ``98.5``,
    ``1,234``.
    """
    if value is None:
        return NOTHING
    return f"{value:.2f}" if value < 9.995 else f"{value:.1f}" if value < 99.95 else f"{value:,.0f}"


def duration(seconds: float | None) -> str:
    """Format a duration in at most two units: ``0.8 s``, ``72 s``, ``9 min 1 s``, ``3 h``, ``2 d 4 h``."""
    if seconds is None:
        return NOTHING
    if seconds < 0:
        return f"\N{MINUS SIGN}{duration(-seconds)}"
    if seconds < 9.95:
        return f"{seconds:.1f} s".replace(".0 s", " s")
    whole_s = round(seconds)
    if whole_s < 100:
        return f"{whole_s} s"
    units = ((86_400, "d"), (3_600, "h"), (60, "min"), (1, "s"))
    at = next(at for at, (size, _) in enumerate(units) if whole_s >= size)
    big, rest = divmod(whole_s, units[at][0])
    small = rest // units[at + 1][0]
    return f"{big} {units[at][1]}" + (f" {small} {units[at + 1][1]}" if small else "")


def duration_ms(value_ms: float | None) -> str:
    """Format a time in milliseconds with a unit: ``7.99 ms``, ``1,234 ms``, and from ten seconds on as a ``duration``."""
    if value_ms is None:
        return NOTHING
    return f"{milliseconds(value_ms)} ms" if value_ms < LONG_MS else duration(value_ms / 1000)


def energy(energy_wh: float | None) -> str:
    """Format energy in kWh: ``3,664.7 kWh``."""
    return NOTHING if energy_wh is None else f"{energy_wh / 1000:,.1f} kWh"


def power(power_w: float | None) -> str:
    """Format power in kW: ``22 kW``, ``7.4 kW``."""
    return NOTHING if power_w is None else f"{power_w / 1000:,.1f}".removesuffix(".0") + " kW"


def listed(parts: Iterable[str]) -> str:
    """Join the non-empty parts as an English list: ``a, b and c``."""
    found: Sequence[str] = [part for part in parts if part]
    return found[0] if len(found) == 1 else f"{', '.join(found[:-1])} and {found[-1]}" if found else ""


def sentence(text: str) -> str:
    """Return the text with a capital letter, and with a full stop unless the text is a question."""
    full_stop = "" if text.endswith("?") else "."
    return f"{text[:1].upper()}{text[1:].rstrip('.')}{full_stop}" if text else ""
