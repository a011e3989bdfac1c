"""Commands as processes: signals, pipes, a pseudo terminal, a missing extra."""

import asyncio
import json
import os
import pty
import select
import signal
import subprocess
import sys
import termios
import time
from contextlib import suppress
from pathlib import Path

import pytest

from nodes.clients.api import Network
from nodes.clients.http_client import HttpClient
from nodes.clients.times import now_ms
from tests.nodes.clients.processes import NodeProcess

pytestmark = [pytest.mark.system, pytest.mark.long]
Nodes = tuple[NodeProcess, NodeProcess]
_WAIT_S = 120


def command(*arguments: str) -> list[str]:
    return [sys.executable, "-m", "sim", "client", *arguments]


async def test_watch_prints_each_change_and_ends_with_the_session(nodes: Nodes) -> None:
    """The change is made through another node."""
    async with HttpClient([nodes[0].url]) as client:
        session = await Network(client).plug_in("server1.a", "ana")
        watching = await asyncio.create_subprocess_exec(
            *command("watch", session.id, "--json", "--node", nodes[1].url), stdout=subprocess.PIPE
        )
        assert watching.stdout is not None
        async with asyncio.timeout(_WAIT_S):
            assert json.loads(await watching.stdout.readline())["status"] == "ACTIVE"
            await Network(client).stop(session.id)
            assert json.loads(await watching.stdout.readline())["status"] == "COMPLETED"
            assert await watching.wait() == 0


async def test_events_ends_at_ctrl_c_or_when_its_reader_closes_the_pipe(nodes: Nodes) -> None:
    """Without a traceback in either case."""
    for is_cut in (False, True):
        listening = await asyncio.create_subprocess_exec(
            *command("events", "--json", "--point", "server1.b", "--node", nodes[0].url),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        assert listening.stdout is not None
        assert listening.stderr is not None
        async with asyncio.timeout(_WAIT_S), HttpClient([nodes[0].url]) as client:
            assert b"live" in await listening.stderr.readline()
            start_ms = now_ms() + 86_400_000
            reservation = await Network(client).reserve(
                "server1.b", "ana", start_ms=start_ms, end_ms=start_ms + 1_800_000
            )
            assert json.loads(await listening.stdout.readline())["type"] == "reservation.reserved"
            if is_cut:
                listening.stdout._transport.close()
                await asyncio.sleep(0)  # closes the pipe, before the next event is written
            else:
                listening.send_signal(signal.SIGINT)
            await Network(client).cancel(reservation)
            assert await listening.wait() == (0 if is_cut else 130)
            assert b"Traceback" not in await listening.stderr.read()


def test_the_application_without_textual_names_the_missing_extra(tmp_path: Path) -> None:
    """Commands work without it."""
    (tmp_path / "sitecustomize.py").write_text("import sys\nsys.modules['textual'] = None\n")
    env = os.environ | {"PYTHONPATH": f"{tmp_path}:{os.environ.get('PYTHONPATH', Path.cwd())}"}
    for arguments, code, words in (((), 1, " 'textual"), (("points", "--node", "x"), 2, "a server's address")):
        ended = subprocess.run(command(*arguments), capture_output=True, text=True, env=env, timeout=_WAIT_S)
        assert (ended.returncode, words in ended.stderr) == (code, True), ended.stderr


def test_the_application_refuses_to_write_into_a_pipe() -> None:
    ended = subprocess.run(command(), capture_output=True, text=True, timeout=_WAIT_S)
    assert (ended.returncode, "needs a terminal" in ended.stderr, ended.stdout) == (2, True, "")


@pytest.mark.parametrize("ends_by", ["q", "SIGTERM"])
def test_the_application_restores_the_terminal_when_it_ends(nodes: Nodes, ends_by: str) -> None:
    """In a pseudo terminal of 80 by 24; it ends by its key, or by SIGTERM as in a container."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (24, 80))
    env = os.environ | {"TERM": "xterm-256color", "RECARGA_NODES": nodes[0].url}
    process = subprocess.Popen(command("--driver", "ana"), stdin=theirs, stdout=theirs, stderr=theirs, env=env)
    os.close(theirs)
    drawn = b""
    until_s = time.monotonic() + _WAIT_S
    is_told = False
    try:
        while time.monotonic() < until_s and process.poll() is None:
            if select.select([ours], [], [], 0.1)[0]:
                with suppress(OSError):
                    drawn += os.read(ours, 65_536)
            if not is_told and b"Centro 1" in drawn:
                if ends_by == "q":
                    os.write(ours, b"q")
                else:
                    process.send_signal(signal.SIGTERM)
                is_told = True
        assert (is_told, process.wait(_WAIT_S)) == (True, 0), drawn[-2_000:]
        assert b"\x1b[?1049l" in drawn  # back from the alternate screen
    finally:
        process.kill()
        process.wait()
        os.close(ours)
