"""Actions of the terminal application on charging stations: accept, reject, delete, restart, unlock a connector."""

from collections.abc import Awaitable, Callable, Coroutine

from nodes.clients.errors import ClientError, Refused
from nodes.clients.objects import Station
from nodes.clients.output import plain
from nodes.clients.station_api import Call, Stations, restart_call, unlock_call
from nodes.clients.terminal.base_app import BaseApp
from nodes.clients.terminal.driver_actions import Actions
from nodes.clients.terminal.forms import ConfirmScreen, Field, FormScreen, InvalidField
from nodes.clients.terminal.stations_pane import StationsPane

_CONNECTORS_MIN = 2
_CONNECTORS_MAX = 8
"""Maximum number of connectors in a dialog.

The form offers at least ``_CONNECTORS_MIN``, since a new station has reported no connectors yet.
"""


class StationActions(Actions):
    """Actions on the station selected in the stations' pane. Each action starts a worker and returns at once."""

    def __init__(self, app: BaseApp) -> None:
        super().__init__(app)
        self._stations = Stations(app.network)
        self._reader = Stations(app.quick)

    async def read(self) -> None:
        """Read and show the stations."""
        try:
            found = await self._reader.list()
        except ClientError:  # the status bar shows a lost connection
            return
        self._state.stations = {f"{item.node} {item.id}": item for item in found.items}
        self._app.show("stations")

    def accept(self) -> None:
        """Ask for the points of the station's connectors, and accept the station."""
        self._run(self._accept)

    def reject(self) -> None:
        """Reject the station, after confirmation."""
        self._run(self._reject)

    def delete(self) -> None:
        """Delete the station after confirmation.

        A station that may have energy to report needs a second confirmation.
        """
        self._run(self._delete)

    def restart(self) -> None:
        """Restart the station, after confirmation."""
        self._run(self._restart)

    def unlock(self) -> None:
        """Ask which connector to unlock."""
        self._run(self._unlock)

    def _run(self, action: Callable[[Station], Coroutine[None, None, None]]) -> None:
        station = self._app.query_one(StationsPane).selected
        if station is not None:
            self._app.run_worker(action(station), group="act")

    async def _accept(self, station: Station) -> None:
        localizer = self._localizer
        taken = {
            connector.point_id
            for other in self._state.stations.values()
            for connector in other.connectors.values()
            if other is not station
        }
        points = (
            point for point in self._state.points.values() if point.node == station.node and point.id not in taken
        )
        choices = [("-", localizer("no_point")), *((point.id, f"{point.name} ({point.id})") for point in points)]
        known = max([_CONNECTORS_MIN, *map(int, station.connectors)])
        numbers = [str(number) for number in range(1, min(known, _CONNECTORS_MAX) + 1)]
        fields = [Field(number, localizer("connector_no", n=number), choices) for number in numbers]
        values = {
            number: (station.connectors[number].point_id if number in station.connectors else None) or "-"
            for number in numbers
        }
        fields.append(Field("certificate", localizer("certificate")))
        values["certificate"] = name_before = station.certificate_name or ""

        async def send(_: str) -> str:
            """Accept the station, and return the password that was made up, or an empty text."""
            chosen = {number: values[number] for number in numbers if values[number] != "-"}
            if not chosen or len(set(chosen.values())) < len(chosen):
                raise InvalidField(numbers[0])
            for number, connector in station.connectors.items():
                if number not in numbers and connector.point_id is not None:  # the form has no room for it
                    chosen[number] = connector.point_id
            name = values["certificate"].strip()
            password = None if name else await self._stations.make_up_password(station)
            await self._stations.change(
                station.id,
                station.node,
                registration="ACCEPTED",
                connectors=chosen,
                password=password,
                certificate_name=None if name == name_before else name,
                seen=station,
            )
            return password or ""

        title = localizer("ask.accept", station=plain(station.id))
        form = FormScreen[str](title, localizer("key.accept"), localizer, fields, values, send)
        password = await self._app.push_screen_wait(form)
        if password:
            text = localizer("station_password", station=plain(station.id), password=password)
            await self._app.push_screen_wait(ConfirmScreen(text, [("ok", "OK")]))
        if password is not None:
            self._app.show_message(localizer("station_accepted", station=plain(station.id)))
            await self.read()

    async def _reject(self, station: Station) -> None:
        if await self.is_confirmed(self._localizer("ask.reject", station=plain(station.id))):
            await self.call(self._stations.change(station.id, station.node, registration="REJECTED", seen=station))
            await self.read()

    async def _delete(self, station: Station) -> None:
        localizer = self._localizer
        name = plain(station.id)

        async def send() -> Station | None:
            try:
                return await self._stations.delete(station)
            except Refused as error:
                if error.kind != "reports-outstanding":
                    raise
            answers = ("no", localizer("no")), ("force", localizer("key.force"))  # a second Enter must not force it
            answer = await self._app.push_screen_wait(ConfirmScreen(localizer("ask.force", station=name), answers))
            return await self._stations.delete(station, is_forced=True) if answer == "force" else None

        if await self.is_confirmed(localizer("ask.delete", station=name)) and await self.call(send()) is not None:
            self._app.show_message(localizer("station_deleted", station=name))
            await self.read()

    async def _restart(self, station: Station) -> None:
        if await self.is_confirmed(self._localizer("ask.restart", station=plain(station.id))):
            await self._command(station, restart_call(station))

    async def _unlock(self, station: Station) -> None:
        numbers = [(number, plain(number)) for number in station.connectors][:_CONNECTORS_MAX]
        answer = await self.choose(self._localizer("ask.unlock", station=plain(station.id)), *numbers)
        if answer in station.connectors:
            await self._command(station, unlock_call(station, int(answer)))

    async def _command(self, station: Station, call: Call) -> None:
        async def send() -> str:
            result = await self._stations.command(station, *call)
            result.check(station, call[0])
            return str(result.response.get("status"))

        request: Awaitable[str] = send()
        if (answer := await self.call(request)) is not None:
            self._app.show_message(self._localizer("station_done", station=plain(station.id), answer=plain(answer)))
            await self.read()
