"""The command and the client, with central systems made with the library ``ocpp``."""

import asyncio
import os
import pty
import socket
import sys
from pathlib import Path
from typing import Any

import pytest

from nodes.util.clocks import LiveClock
from sim.city.charger.client import Client, ProxyFailed
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.cli import app
from tests.sim.city.charger.library_central import central_system
from tests.support import refusing
from tests.support.cli_runner import CliRunner

pytestmark = pytest.mark.system

ROOT = Path(__file__).parents[4]


async def charger(*options: str, stdin: Any = asyncio.subprocess.DEVNULL) -> asyncio.subprocess.Process:
    return await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "sim", "charger", *options),
        cwd=ROOT,
        env=os.environ | {"COLUMNS": "200"},
        stdin=stdin,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )


async def result_of(process: asyncio.subprocess.Process) -> tuple[int, str, str]:
    out, err = await process.communicate()
    assert process.returncode is not None
    return process.returncode, out.decode(), err.decode()


async def test_it_charges_once_and_ends():
    async with central_system("ocpp1.6") as central:
        options = ["--password", "secret", "--energy", "500", "--speed", "200", "--interval", "60", "--once"]
        code, out, err = await result_of(await charger("--url", central.url, *options))
    assert (code, err) == (0, "")
    assert central.paths == ["/ocpp/CP1"]
    (start,) = central.of("StartTransaction")
    (stop,) = central.of("StopTransaction")
    assert stop["transaction_id"] == 7
    assert 500 <= stop["meter_stop"] - start["meter_start"] < 1_500, "its time runs fast, so that it stops late"
    assert central.of("MeterValues")
    assert central.received[-1][1]["status"] == "Available"
    assert "charging ends (Local)" in out


async def test_it_charges_over_2_0_1():
    async with central_system("ocpp1.6", "ocpp2.0.1") as central:
        options = ["--password", "secret", "--energy", "500", "--speed", "200", "--protocol", "ocpp2.0.1", "--once"]
        code, _, err = await result_of(await charger("--url", central.url, *options))
    assert (code, err) == (0, "")
    events = central.of("TransactionEvent")
    assert [events[0]["event_type"], events[-1]["event_type"]] == ["Started", "Ended"]
    assert [event["seq_no"] for event in events] == list(range(len(events)))
    first, last = (each["sampled_value"][0]["value"] for each in events[-1]["meter_value"])
    assert last - first >= 500


@pytest.mark.parametrize("protocol", ["ocpp1.6", "ocpp2.0.1"])
async def test_a_refused_card_is_an_error(protocol):
    async with central_system(protocol) as central:
        options = ["--password", "secret", "--card", "STOLEN", "--protocol", protocol, "--once"]
        code, out, err = await result_of(await charger("--url", central.url, *options))
    assert (code, err) == (1, "recarga: the card was refused\n")
    assert "card STOLEN is refused: Invalid" in out


async def test_it_plays_several_quirks():
    async with central_system("ocpp1.6") as central:
        quirks = ["--quirk", "samples-from-zero", "--quirk", "id-max"]
        options = ["--password", "secret", "--energy", "500", "--speed", "200", "--once", *quirks]
        code, _, err = await result_of(await charger("--url", central.url, *options))
    assert (code, err) == (0, "")
    assert int(central.of("MeterValues")[0]["meter_value"][0]["sampled_value"][0]["value"]) < 100_000
    assert [each["transaction_id"] for each in central.of("StopTransaction")] == [2**63 - 1]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--quirk", "nostop"], "--quirk nostop: unknown; expected one of samples-from-zero, "),
        (["--quirk", "id-max", "--protocol", "ocpp2.0.1"], "--quirk id-max needs --protocol ocpp1.6"),
        (["--quirk", "id-max", "--quirk", "id-zero"], "--quirk id-max and --quirk id-zero exclude each other"),
    ],
)
def test_an_impossible_quirk_is_a_bad_option(options, message):
    result = CliRunner().invoke(app, ["charger", "--url", "ws://127.0.0.1:1", *options])
    assert result.exit_code == 2
    assert message in result.stderr


async def test_what_prevents_a_connection_is_said_in_one_line():
    async with central_system("ocpp2.0.1") as central:
        for options, message in (
            (["--password", "wrong"], "the password of CP1 is refused (401)"),
            (["--password", "secret"], "HTTP 400: probably it doesn't speak ocpp1.6"),
        ):
            code, out, err = await result_of(await charger("--url", central.url, *options))
            assert (code, out, err.count("\n")) == (1, "", 1)
            assert message in err
    async with central_system() as central:
        result = await result_of(await charger("--url", central.url, "--password", "secret"))
        assert result == (1, "", f"recarga: {central.url}/CP1 doesn't speak ocpp1.6\n")

    async def hang_up(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.close()

    async with await asyncio.start_server(hang_up, "127.0.0.1") as proxy:
        code, _, err = await result_of(await charger("--url", f"ws://127.0.0.1:{proxy.sockets[0].getsockname()[1]}"))
        assert (code, "no HTTP response; the server is down behind its proxy" in err) == (1, True), err
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))  # without listening
        url = f"ws://127.0.0.1:{silent.getsockname()[1]}"
        assert await result_of(await charger("--url", url)) == (
            1,
            "",
            f"recarga: {url}/CP1 is unreachable: Connection refused\n",
        )


async def test_loopback_is_reached_directly_and_a_failed_proxy_is_named(monkeypatch):
    """Nobody looks up the name ``central.invalid``, because only the test's own proxies are asked."""

    async def failure(proxy):
        monkeypatch.setenv("HTTP_PROXY", proxy)
        with pytest.raises(ProxyFailed) as raised:
            await Client(Station(Model("CP1"), LiveClock(), Dialect16), "ws://central.invalid", print).run()
        assert "s3cret" not in str(raised.value)
        return str(raised.value)

    async def refuse(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    async with await asyncio.start_server(refuse, "127.0.0.1") as proxy:
        assert "HTTP 407" in await failure(f"http://bia:s3cret@127.0.0.1:{proxy.sockets[0].getsockname()[1]}")
    assert "expected http://" in await failure(f"ftp://bia:s3cret@{refusing.ADDRESS}")
    assert "the proxy of HTTP_PROXY has failed (Connection refused)" in await failure(refusing.URL)
    async with central_system("ocpp1.6") as central:
        options = ["--password", "secret", "--energy", "1", "--speed", "200", "--once"]
        code, _, err = await result_of(await charger("--url", central.url, *options))
    assert code == 0, err


async def test_commands_are_taken_from_a_terminal():
    ours, theirs = pty.openpty()
    async with central_system("ocpp1.6") as central:
        process = await charger("--url", central.url, "--password", "secret", stdin=theirs)
        assert process.stdout is not None

        async def line_with(text: str) -> str:
            while text not in (line := (await process.stdout.readline()).decode()):
                assert line, f"it ended without {text}"
            return line

        await line_with("connector 1: Charging")
        os.write(ours, b"plug 2\ncard 2 B\n")
        await line_with("connector 2: Charging")
        os.write(ours, b"plug 2\nplug 3\ndance\nstatus\n")
        await line_with("connector 2 has a vehicle")
        await line_with("there is no connector 3; expected 1 to 2")
        await line_with("unknown command: dance; try: help")
        assert "card B" in await line_with("connector 2: Charging")
        os.write(ours, b"quit\n")
        assert (await result_of(process))[0] == 0
    os.close(ours)
    os.close(theirs)


@pytest.fixture
async def station():
    station = Station(Model(password="secret"), LiveClock(), Dialect16)
    yield station
    station.close()


async def test_it_connects_again_with_a_new_password_and_after_a_time_offline(station):
    async with central_system("ocpp1.6") as central:
        client = Client(station, central.url, lambda _: None)
        running = asyncio.create_task(client.run())
        await station.until(lambda: station.uplink.is_online and station.uplink.is_idle)
        station.lose_network()
        station.plug_in(1)
        await asyncio.wait([station.present_card(1, "A")])
        station.regain_network()
        await station.until(lambda: station.uplink.is_online and station.uplink.is_idle)
        assert len(central.stations) == 2
        assert [payload["status"] for payload in central.of("StatusNotification")][-1] == "Preparing"
        setting = station.configuration.of_key("AuthorizationKey")
        station.dialect.commands.change_setting(setting, "a much better secret")
        central.passwords["CP1"] = "a much better secret"
        await station.until(lambda: not station.uplink.is_online)
        await station.until(lambda: station.uplink.is_online)
        assert len(central.stations) == 3
        await client.close()
        running.cancel()
