"""A node's own command outlasts an overload."""

import asyncio
from types import SimpleNamespace

import pytest

from nodes.errors import Draining, NodeBusy, PointBusy
from nodes.responses.response import Response
from nodes.util.own_commands import ask_until_decided


@pytest.mark.parametrize(
    ("refusal", "options", "status", "attempts"),
    [
        (PointBusy, {}, 200, 21),
        (NodeBusy, {}, 200, 21),
        (NodeBusy, {"retries_max": 2}, 503, 3),
        (NodeBusy, {"is_wanted": lambda: False}, 503, 1),
        (Draining, {}, 503, 1),
    ],
)
async def test_a_command_is_repeated_while_that_can_help(refusal, options, status, attempts):
    asked = []

    async def ask(request):
        asked.append(request)
        if len(asked) <= 20:
            raise refusal("not now")
        return Response(200, b"{}")

    response = await ask_until_decided(ask, SimpleNamespace(sleep_s=lambda _: asyncio.sleep(0)), "command", **options)
    assert (response.status, len(asked)) == (status, attempts)
