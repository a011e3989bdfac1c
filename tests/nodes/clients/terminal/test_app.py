"""The application driven by keys, on a network of real nodes."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from textual.widgets import Button, Static

from nodes.clients.api import Network
from nodes.clients.http_client import HttpClient
from nodes.clients.terminal.booking_screen import BookingScreen
from nodes.clients.terminal.charge_screen import ChargeScreen
from nodes.clients.terminal.forms import ConfirmScreen
from nodes.clients.terminal.panes import MinePane
from nodes.clients.times import local_time, now_ms
from tests.nodes.clients.processes import NodeProcess
from tests.nodes.clients.terminal.running_app import WAIT_S, running_app

pytestmark = pytest.mark.system
Nodes = tuple[NodeProcess, NodeProcess]


@asynccontextmanager
async def another_client(node: NodeProcess) -> AsyncIterator[Network]:
    async with HttpClient([node.url]) as client:
        yield Network(client)


async def _meter_a_watt_hour(charger: Network, session_id: str) -> None:
    """Report it until it can have flowed."""
    async with asyncio.timeout(WAIT_S):
        while (await charger.meter(session_id, 1)).energy_wh == 0:
            await asyncio.sleep(0.02)


def local_text(ms: int) -> str:
    return f"{local_time(ms):%Y-%m-%dT%H:%M}"


def in_days(days: int) -> int:
    return now_ms() // 60_000 * 60_000 + days * 86_400_000


async def test_points_are_filtered_as_the_user_types(nodes: Nodes) -> None:
    """Accents do not matter. Names are shown as they are, even if they look like markup."""
    async with running_app(nodes[0].url) as terminal:
        await terminal.shows("Centro 1", "Centro 2", "● live", "6 of 6 points")
        await terminal.press("slash", *"praca")
        await terminal.shows("Praça da Sé 1", "2 of 6 points")
        await terminal.press(*(["backspace"] * 5), *"node:server2 >30kw")
        await terminal.shows("2 of 6 points", "[bold red]Cais")
        await terminal.press("enter", "down")
        await terminal.shows("server2.c")


async def test_a_reservation_appears_live_in_another_client(nodes: Nodes) -> None:
    """The two clients use different nodes."""
    async with running_app(nodes[0].url, driver="rita") as terminal, running_app(nodes[1].url, driver="rui") as other:
        await other.choose("server1.b")
        await terminal.choose("server1.b")
        await terminal.press("r")
        await terminal.fill("now", "25m")
        await terminal.until(lambda: terminal.app.state.reservations, "reserved")
        assert [reservation.point_id for reservation in terminal.app.state.reservations.values()] == ["server1.b"]
        await other.until(lambda: other.app.state.points["server1.b"].status == "RESERVED", "seen by the other client")
        await other.until(lambda: "reserved, available" in other.text, "shown by the other client")
        await terminal.press("r")
        await terminal.fill("+9d", "30m")
        await terminal.until(lambda: len(terminal.app.state.reservations) == 2, "another")
        await terminal.press("2", "down", "x")
        await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
        await terminal.press("enter")
        await terminal.until(
            lambda: sum(reservation.is_open for reservation in terminal.app.state.reservations.values()) == 1,
            "cancelled",
        )
        assert (await other.app.quick.calendar("server1.b", in_days(8), in_days(10), fresh=True)).busy == []


async def test_reservations_made_elsewhere_appear_and_disappear(nodes: Nodes) -> None:
    start_ms = in_days(12)
    async with running_app(nodes[0].url, driver="olga") as terminal, another_client(nodes[1]) as phone:
        await terminal.press("2")
        reservation = await phone.reserve("server2.a", "olga", start_ms=start_ms, end_ms=start_ms + 1_800_000)
        await terminal.shows("Centro 2", "reserved")
        await phone.cancel(reservation)
        await terminal.until(lambda: not terminal.app.state.reservations[reservation.id].is_open, "cancelled")
        await terminal.press("o")
        await terminal.shows("cancelled")


async def test_a_cancellation_asks_again_after_a_change_on_another_device(nodes: Nodes) -> None:
    start_ms = in_days(14)
    async with running_app(nodes[0].url, driver="wanda") as terminal, another_client(nodes[1]) as phone:
        reservation = await phone.reserve("server2.a", "wanda", start_ms=start_ms, end_ms=start_ms + 1_800_000)
        await terminal.until(lambda: terminal.app.state.reservations, "listed")
        await terminal.press("2", "x")
        await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
        first_question = terminal.app.screen
        moved = await phone.move(reservation, end_ms=start_ms + 3_600_000)
        await terminal.press("enter")
        await terminal.until(
            lambda: isinstance(terminal.app.screen, ConfirmScreen) and terminal.app.screen is not first_question,
            "asked again",
        )
        assert (await phone.reservation(reservation.id)).version == moved.version
        await terminal.press("enter")
        await terminal.until(lambda: not terminal.app.state.reservations[reservation.id].is_open, "cancelled")


async def test_a_refusal_offers_the_next_free_window(nodes: Nodes) -> None:
    """The button has the focus, so that Enter accepts it."""
    start_ms = in_days(10)
    async with another_client(nodes[0]) as other:
        await other.reserve("server2.b", "bia", start_ms=start_ms, end_ms=start_ms + 3_600_000)
    async with running_app(nodes[0].url, driver="rosa") as terminal:
        await terminal.choose("server2.b")
        await terminal.press("r")
        await terminal.fill("tea time", "30m")
        await terminal.shows("is not a time")
        await terminal.fill("+10d", "30m")
        await terminal.shows("that time is taken", "Take this time")
        offer = terminal.app.screen.query_one("#take", Button)
        await terminal.until(lambda: terminal.app.focused is offer, "the offer has the focus")
        await terminal.press("enter")
        await terminal.until(lambda: terminal.app.state.reservations, "reserved")
        (reservation,) = terminal.app.state.reservations.values()
        assert reservation.start_ms == start_ms + 3_600_000


async def test_a_session_is_started_followed_and_stopped(nodes: Nodes) -> None:
    async with (
        running_app(nodes[0].url, driver="sara", size=(140, 40)) as terminal,
        another_client(nodes[1]) as charger,
    ):
        await terminal.choose("server1.a")
        await terminal.press("c")
        await terminal.until(lambda: isinstance(terminal.app.screen, BookingScreen), "asked for how long")
        await terminal.press("enter")
        await terminal.until(lambda: isinstance(terminal.app.screen, ChargeScreen), "followed")
        await terminal.shows("0.00 kWh", "time left: 2 h", "has not sent a meter reading yet")
        (session,) = terminal.app.state.sessions.values()

        await _meter_a_watt_hour(charger, session.id)
        await terminal.until(lambda: "has not sent" not in terminal.text, "the reading")
        await terminal.press("s")
        await terminal.until(lambda: isinstance(terminal.app.screen, ConfirmScreen), "asked")
        await terminal.press("enter")
        await terminal.shows("finished")
        assert (await charger.session(session.id)).status == "COMPLETED"
        await charger.client.ask(
            "POST", f"/v1/sessions/{session.id}/meter", body={"energy_wh": 2}
        )  # the closing reading
        await terminal.shows("Bill server1.b", "Total")
        await terminal.press("escape", "2", "o")
        await terminal.shows("finished")


async def test_a_refused_trip_is_adjusted_and_then_confirmed(nodes: Nodes) -> None:
    """Accepting the offer for the stop that failed also moves the stop behind it."""
    start_ms = in_days(20)
    async with another_client(nodes[0]) as other:
        await other.reserve("server2.c", "bia", start_ms=start_ms + 3_600_000, end_ms=start_ms + 7_200_000)
    async with running_app(nodes[0].url, driver="tina", size=(140, 40)) as terminal:
        for point_id, at_ms in (
            ("server1.c", start_ms),
            ("server2.c", start_ms + 3_600_000),
            ("server1.b", start_ms + 5_400_000),
        ):
            await terminal.choose(point_id)
            await terminal.press("t")
            await terminal.fill(local_text(at_ms), "30m")
            await terminal.until(lambda: not isinstance(terminal.app.screen, BookingScreen), "added")
        await terminal.press("3", "p")
        await terminal.shows("nothing is reserved: stop 2: that time is taken", "Take this time")
        assert terminal.app.state.reservations == {}
        await terminal.press("a")
        await terminal.shows("moved to")
        await terminal.press("p")
        await terminal.shows("the trip is confirmed: 3 stops")
        await terminal.press("2")
        stops = sorted(terminal.app.state.reservations.values(), key=lambda reservation: reservation.start_ms)
        assert [reservation.point_id for reservation in stops] == ["server1.c", "server2.c", "server1.b"]
        assert [reservation.start_ms for reservation in stops[1:]] == [start_ms + 7_200_000, start_ms + 9_000_000]
        await terminal.shows(stops[0].trip_id or "?")


async def test_the_client_reconnects_to_a_restarted_node(nodes: Nodes) -> None:
    """A request made in the meantime is retried with its key and takes effect once."""
    async with running_app(nodes[1].url, driver="vera") as terminal:
        await terminal.choose("server2.a")
        nodes[1].kill()
        await terminal.shows("no connection to the server")
        await terminal.press("r")
        await terminal.fill("+30d", "30m")
        await terminal.shows("sending")
        await asyncio.to_thread(nodes[1].start)
        await terminal.until(lambda: terminal.app.state.reservations or "no server" in terminal.text, "decided")
        if not terminal.app.state.reservations:  # a busy machine took longer to start it than one waits: once more
            await terminal.press("enter")
        await terminal.until(lambda: terminal.app.state.reservations, "reserved")
        await terminal.shows("● live")
        async with another_client(nodes[1]) as other:
            day = await other.calendar("server2.a", in_days(29), in_days(31))
        assert len(day.busy) == 1


async def test_the_client_fails_over_to_the_second_node(nodes: Nodes) -> None:
    """The status bar names it."""
    async with running_app(nodes[1].url, nodes[0].url) as terminal:
        nodes[1].kill()
        try:
            await terminal.shows(nodes[0].url.removeprefix("http://"))
            await terminal.press("4")
            await terminal.shows("server1", "server2")
        finally:
            await asyncio.to_thread(nodes[1].start)


async def test_the_application_is_translated_to_portuguese(nodes: Nodes) -> None:
    async with running_app(nodes[0].url, language="pt") as terminal:
        await terminal.shows("1 Pontos", "ao vivo", "Reservar", "disponível")


async def test_a_click_activates_a_tab(nodes: Nodes) -> None:
    async with running_app(nodes[0].url) as terminal:
        await terminal.pilot.click("#--content-tab-mine")
        await terminal.until(lambda: terminal.app.pane == "mine", "the tab")
        assert terminal.app.query_one(MinePane).query_one("#mine-head", Static)
