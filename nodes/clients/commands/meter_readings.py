"""``recarga client readings``: show a session's meter readings and signed values."""

from typing import TYPE_CHECKING

from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext
from nodes.clients.commands.driver import SessionArgument, find_session
from nodes.clients.commands.tables import _table
from nodes.clients.output import Localizer, json_line, plain

if TYPE_CHECKING:
    from nodes.clients.station_api import Readings, SignedValues


async def readings(context: CommandContext, session: SessionArgument) -> None:
    """Show a charging session's meter readings, and check the signed readings."""
    from nodes.clients.station_api import Readings, SignedValues

    path = f"/v1/sessions/{await find_session(context, session)}"
    driver_id = context.settings.driver
    found = await context.network.get(Readings, f"{path}/readings", driver_id=driver_id)
    signed = await context.network.get(SignedValues, f"{path}/signed-values", driver_id=driver_id)
    if context.json:
        context.print_line(json_line(found.raw | {"signed": signed.raw}))
    else:
        context.print_tables(_readings_table(found, context.localizer, context.now_ms))
        if (left := found.archived) is not None:
            context.print_line(context.localizer("reading.archived", count=left.count, file=plain(left.file)))
        for line in _signed_lines(signed, context.localizer):
            context.print_line(line)


def _readings_table(found: Readings, localizer: Localizer, now_ms: int) -> Table:
    """Return a row for each reading and each change of state."""
    table = _table(localizer, "window", "energy", "power", "reading.current", "reading.soc", "state")
    readings_at = {reading.at_ms: reading for reading in found.readings}
    states_at = {state.at_ms: state for state in found.states}
    for at_ms in sorted(readings_at | states_at):
        cells = [""] * 4
        if (reading := readings_at.get(at_ms)) is not None:
            cells = [
                "–" if reading.energy_wh is None else localizer.energy(reading.energy_wh),
                "–" if reading.power_w is None else localizer.power(reading.power_w),
                "–" if reading.current_a is None else f"{localizer.number(reading.current_a, 1)} A",
                "–" if reading.soc is None else f"{reading.soc} %",
            ]
        state = localizer.named("reading", states_at[at_ms].state) if at_ms in states_at else ""
        table.add_row(*map(Text, (localizer.moment(at_ms, now_ms), *cells, state)))
    return table


def _signed_lines(signed: SignedValues, localizer: Localizer) -> list[str]:
    if signed.verdict is None:
        return []
    lines = ["", localizer.named("signed", signed.verdict)]
    lines += dict.fromkeys(plain(value.detail) for value in signed.values if value.verdict == "not-checked")
    if signed.signed_wh is not None:
        energies = {"signed": localizer.energy(signed.signed_wh), "billed": localizer.energy(signed.billed_wh)}
        lines.append(localizer("signed.matches" if signed.energy_matches else "signed.differs", **energies))
    keys = {value.public_key: value.key_source for value in signed.values if value.public_key}
    return lines + [f"{localizer.named('signed.key', source)}: {plain(key)}" for key, source in keys.items()]
