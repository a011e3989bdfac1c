"""Actions of the terminal application that leave a line, repeat a window every week, and cancel a range of days."""

from collections.abc import Awaitable, Callable, Sequence

from nodes.clients.api import ListResult
from nodes.clients.descriptions import outcome_text
from nodes.clients.input import parse_series
from nodes.clients.objects import Entry, Point
from nodes.clients.output import plain
from nodes.clients.terminal.driver_actions import Actions
from nodes.clients.terminal.forms import ConfirmScreen, Field, FormScreen, Values
from nodes.clients.times import now_ms
from nodes.clients.waiting_api import DayResult, Waiting, any_point_like


class WaitingActions(Actions):
    """A driver's actions on waiting lines and ranges of days. The coroutines run in the application's workers."""

    @property
    def _api(self) -> Waiting:
        return Waiting(self._app.network)

    async def leave(self, entry: Entry) -> None:
        """Leave a line after confirmation."""
        if await self.is_confirmed(self._localizer("waiting.leave_ask")):
            await self.call(self._api.leave(entry.id, entry.version))
            self._app.live.refresh_soon()

    async def repeat(self, point: Point) -> None:
        """Ask for weekdays and times, make the weekly reservations, and show each day's result."""
        localizer = self._localizer
        typed = {
            "days": "mon,tue,wed,thu,fri",
            "start": "08:00",
            "end": "17:00",
            "first_day": "tomorrow",
            "last_day": "",
        }
        fields = [Field(name, localizer(f"series.{name}")) for name in typed]
        yes_or_no = [("yes", localizer("yes")), ("no", localizer("no"))]
        fields.append(Field("wait", localizer("waiting.join"), yes_or_no))
        if point.site_id is not None:
            fields.append(Field("any", localizer("series.any"), yes_or_no))
        values = typed | {"wait": "yes", "any": "yes"}

        async def send(key: str) -> list[DayResult]:
            series = parse_series(**{name: values[name] for name in typed}, zone_name=point.local_zone)
            place = any_point_like(point) if values["any"] == "yes" else {"point_id": point.id}
            return await self._api.weekly(place, self._state.driver_id, wait=values["wait"] == "yes", key=key, **series)

        results = await self._ask(f"{localizer('repeat.title')}: {plain(point.name)}", fields, values, send)
        if results is not None:
            self._report([f"{plain(day.day)}  {outcome_text(day.outcome, localizer, now_ms())}" for day in results])

    async def cancel_days(self) -> None:
        """Ask for a range of days, and cancel the reservations and entries in the range after confirmation."""
        localizer = self._localizer
        values = {"first_day": "tomorrow", "last_day": ""}
        fields = [Field(name, localizer(f"series.{name}")) for name in values]

        async def find(_key: str) -> ListResult:
            return await self._api.between(self._state.driver_id, values["first_day"], values["last_day"])

        found = await self._ask(localizer("days_off.title"), fields, values, find)
        if found is None:
            return
        for error in found.errors:
            self._app.show_error(error)
        if not (found.items or found.errors):
            self._app.show_message(localizer("days_off.none"))
        elif found.items and await self.is_confirmed(localizer("days_off.ask", n=len(found.items))):
            outcomes = await self.call(self._api.cancel(found.items, self._state.driver_id))
            if outcomes is not None:
                self._report([outcome_text(outcome, localizer, now_ms()) for outcome in outcomes])

    async def _ask[T](
        self, title: str, fields: Sequence[Field], values: Values, send: Callable[[str], Awaitable[T]]
    ) -> T | None:
        if not self._has_driver():
            return None
        label = self._localizer("days_off.next")
        return await self._app.push_screen_wait(FormScreen(title, label, self._localizer, fields, values, send))

    def _report(self, lines: list[str]) -> None:
        self._app.live.refresh_soon()
        self._app.push_screen(ConfirmScreen("\n".join(lines), [("close", self._localizer("key.back"))]))
