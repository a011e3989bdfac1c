"""The application at a server that sends escape sequences, and at one that rejects the token."""

import pytest
from aiohttp import web
from textual.widgets import Static

from nodes.clients.terminal.charge_screen import ChargeScreen
from nodes.clients.terminal.forms import FormScreen
from tests.nodes.clients.scripted_server import problem, server
from tests.nodes.clients.terminal.examples import point, session
from tests.nodes.clients.terminal.running_app import running_app

_EVIL = "\x1b]0;evil\x07\x9b31m\u202e[bold red]x[/] [@click=app.quit]y[/]"


async def _hostile(request: web.Request) -> web.StreamResponse:
    node = {
        "id": _EVIL,
        "self": True,
        "state": _EVIL,
        "epoch": 1,
        "url": None,
        "points": 1,
        "points_seen": 1,
        "since_ms": 0,
        "heard_ms": 0,
        "stale": False,
        "lag": {"events": 0},
        "reason": _EVIL,
    }
    evil = point(
        name=_EVIL, location={"address": _EVIL}, connector=_EVIL, fault=_EVIL, currency=_EVIL, status=_EVIL
    ).raw
    responses = {"/v1/points": [evil], "/v1/nodes": [node]}
    if request.path == "/v1/session":
        return web.json_response({"authentication": False})
    if request.path in responses:
        return web.json_response({"items": responses[request.path], "next_cursor": None})
    return await problem(404, _EVIL)(request)


@pytest.mark.slow
async def test_escape_sequences_and_markup_from_a_server_are_shown_as_text() -> None:
    async with server(_hostile) as evil, running_app(evil.url, size=(140, 40), is_live=False) as terminal:
        await terminal.shows("�]0;evil��31m�[bold red]x[/]")
        assert all(line.isprintable() for line in terminal.text.splitlines())
        await terminal.press("4")
        await terminal.shows("1 Points", "�]0;evil��31m�[bold red]x[/] [@click=app.quit]y[/]")
        assert all(line.isprintable() for line in terminal.text.splitlines())
        await terminal.press("5")
        await terminal.shows("5 Operator", "�]0;evil��31m�[bold red]x[/] [@click=app.quit]y[/]")
        assert all(line.isprintable() for line in terminal.text.splitlines())
        await terminal.press("n")
        await terminal.until(
            lambda: isinstance(terminal.app.screen, FormScreen), "a form, in which nodes can be chosen"
        )
        await terminal.shows("]0;evil��31m�[bold red]x")
        assert all(line.isprintable() for line in terminal.text.splitlines())
        await terminal.press("escape", "1", "r")
        await terminal.fill("now", "30m")
        await terminal.until(
            lambda: "�]0;evil" in terminal.app.screen.query_one("#message").render().plain, "the refusal"
        )


@pytest.mark.parametrize(
    ("status", "kind", "words"), [(401, "unauthenticated", "not signed in"), (403, "forbidden", "not allowed")]
)
async def test_an_authentication_error_is_shown_in_the_status_bar(status: int, kind: str, words: str) -> None:
    async with server(problem(status, kind)) as closed, running_app(closed.url, is_live=False) as terminal:
        await terminal.shows(words)


@pytest.mark.slow
async def test_a_token_that_expires_while_charging_does_not_end_the_application() -> None:
    """The dialog shows the error; the session continues without it."""
    async with server(problem(401, "unauthenticated")) as closed, running_app(closed.url, is_live=False) as terminal:
        terminal.app.driver_actions.watch(session())
        await terminal.until(lambda: isinstance(terminal.app.screen, ChargeScreen), "the dialog")
        message = terminal.app.screen.query_one("#message", Static)
        await terminal.until(lambda: "not signed in" in str(message.render()), "the error")
