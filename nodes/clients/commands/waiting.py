"""Commands for drivers: waiting lists, weekly reservations, and cancelling a range of days."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.clients.commands.command import CommandContext, KeyOption, Yes, exit_code_of, is_asked
from nodes.clients.commands.network import check_point_id
from nodes.clients.descriptions import outcome_text
from nodes.clients.errors import ClientError, Problem
from nodes.clients.input import parse_series
from nodes.clients.output import plain

if TYPE_CHECKING:
    from nodes.clients.waiting_api import Waiting
    from nodes.domain.json_object import Json

PointArgument = Annotated[str, typer.Argument(help="Id of a point, such as server1.centro-01.")]
AnyOption = Annotated[bool, typer.Option("--any", help="Take any point of the same site that has the same connector.")]
WaitOption = Annotated[bool, typer.Option("--wait", help="If nothing is free, wait in line.")]


def waiting_api(context: CommandContext) -> Waiting:
    """Return the client for waiting lists. The import is deferred, because ``--help`` doesn't need the client."""
    from nodes.clients.waiting_api import Waiting

    return Waiting(context.network)


async def find_place(context: CommandContext, point_id: str, is_any: bool) -> Json:
    """Return the place that a point's id and ``--any`` stand for. Raises ``BadInput``."""
    from nodes.clients.waiting_api import any_point_like

    check_point_id(point_id)
    return any_point_like(await context.network.point(point_id)) if is_any else {"point_id": point_id}


async def repeat(
    context: CommandContext,
    point: PointArgument,
    start: Annotated[str, typer.Option("--from", metavar="HH:MM", help="Start, in the point's time zone.")],
    end: Annotated[
        str, typer.Option("--until", metavar="HH:MM", help="End. A time before the start means the next day.")
    ],
    last_day: Annotated[str, typer.Option(metavar="DAY", help="Last day of the series, such as 2027-04-30.")],
    first_day: Annotated[
        str, typer.Option(metavar="DAY", help="First day of the series: a date, today or tomorrow.")
    ] = "tomorrow",
    days: Annotated[str, typer.Option(help="Weekdays, separated by commas.")] = "mon,tue,wed,thu,fri",
    is_any: AnyOption = False,
    wait: WaitOption = False,
    key: KeyOption = None,
) -> None:
    """Reserve the same time every week, and print each day's result.

    If a day is refused, the other days stay, and the exit code is that of the first refusal.
    """
    zone_name = (await context.network.point(check_point_id(point))).local_zone
    series = parse_series(days, start, end, first_day, last_day, zone_name)
    place = await find_place(context, point, is_any)
    results = await waiting_api(context).weekly(place, await context.driver(), wait=wait, key=key, **series)
    for result in results:
        text = outcome_text(result.outcome, context.localizer, context.now_ms)
        context.print_object(result, f"{plain(result.day)}  {text}")
    _exit_if_refused([result.outcome for result in results])


async def waiting(context: CommandContext) -> None:
    """List a driver's places in line on all nodes. To leave a line, give the place's id to `cancel`."""
    found = await waiting_api(context).entries(await context.driver())
    context.warn_unavailable(found.errors)
    if not found.items and not context.json:
        context.print_line(context.localizer("no_entries"))
    for entry in found.items:
        context.print_object(entry, f"{plain(entry.id)}  {outcome_text(entry, context.localizer, context.now_ms)}")


async def cancel_days(
    context: CommandContext,
    first_day: Annotated[str, typer.Argument(metavar="FIRST", help="First day to cancel, such as 2027-04-05.")],
    last_day: Annotated[str, typer.Argument(metavar="LAST", help="Last day to cancel, inclusive.")],
    yes: Yes = False,
) -> None:
    """Cancel the reservations and places in line that begin on a range of days, in each point's time zone. Trips stay.

    If a cancellation is refused, the other bookings are still cancelled, and the exit code is 4.
    """
    api = waiting_api(context)
    localizer = context.localizer
    driver_id = await context.driver()
    found = await api.between(driver_id, first_day, last_day)
    context.warn_unavailable(found.errors)
    if not (found.items or found.errors):
        context.warn(localizer("days_off.none"))
    elif found.items and is_asked(yes):
        context.confirm(localizer("days_off.confirm", n=len(found.items)))
    outcomes = await api.cancel(found.items, driver_id)
    for booking, outcome in zip(found.items, outcomes, strict=True):
        text = f"{plain(booking.id)}  {outcome_text(outcome, localizer, context.now_ms)}"
        if isinstance(outcome, Problem):
            context.warn(text)
        else:
            context.print_object(outcome, text)
    _exit_if_refused([*outcomes, *found.errors])


def _exit_if_refused(outcomes: Sequence[object]) -> None:
    for outcome in outcomes:
        if isinstance(outcome, ClientError):
            raise typer.Exit(exit_code_of(outcome))
