"""The command ``recarga charger``: a simulated charging station on the network."""

import asyncio
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.util.command_line import seconds_parser
from sim.cli.terminal import BadOption, CommandError, foreseen
from sim.scenario.stations.quirks import Quirk

if TYPE_CHECKING:
    from ssl import SSLContext

    from sim.city.charger.console import Console
    from sim.city.charger.drivers import Driver
    from sim.city.charger.station import Station

_SINCE_S = 1_767_225_600
_REGISTER_MAX_WH = 2_000_000_000
"""Value at which the meter's initial register wraps around. Many central systems keep a register in 32 bits."""


class Protocol(StrEnum):
    """OCPP versions that the charger speaks."""

    V1_6 = "ocpp1.6"
    V2_0_1 = "ocpp2.0.1"


def charger(
    url: Annotated[
        str, typer.Option(metavar="URL", help="URL of the OCPP central system, such as ws://127.0.0.1:9001/ocpp.")
    ],
    station_id: Annotated[str, typer.Option("--id", help="The station's id, which is added to the URL.")] = "CP1",
    protocol: Annotated[Protocol, typer.Option(help="OCPP version.")] = Protocol.V1_6,
    connectors: Annotated[int, typer.Option(min=1, max=100, help="Number of connectors.")] = 2,
    password: Annotated[
        str, typer.Option(envvar="RECARGA_CHARGER_PASSWORD", help="Password for Basic authentication.")
    ] = "",
    card: Annotated[
        list[str] | None,
        typer.Option(
            metavar="TAG",
            help="Id of a driver's RFID card; repeat for each driver. Default: one driver with the card RECARGA1.",
        ),
    ] = None,
    power: Annotated[int, typer.Option(min=1_000, max=1_000_000, help="Power of a connector in W.")] = 11_000,
    energy: Annotated[
        int | None, typer.Option(min=1, max=200_000, help="Energy of a charge in Wh. Default: 5 to 30 kWh.")
    ] = None,
    interval: Annotated[
        int,
        typer.Option(
            metavar="SECONDS", parser=seconds_parser(0, 86_400, is_whole=True), help="Seconds between two meter values."
        ),
    ] = 60,
    speed: Annotated[
        float,
        typer.Option(
            min=0.1,
            max=10_000,
            help="Speed of the station's clock, as a multiple of real time. Above 1, timestamps run ahead.",
        ),
    ] = 1.0,
    once: Annotated[bool, typer.Option("--once", help="Charge once and exit when everything is reported.")] = False,
    tls_cert: Annotated[
        Path | None, typer.Option(help="File with the station's client certificate (PEM): security profile 3.")
    ] = None,
    tls_key: Annotated[Path | None, typer.Option(help="File with the client certificate's private key (PEM).")] = None,
    quirk: Annotated[
        list[str] | None,
        typer.Option(metavar="NAME", help=f"A fault of real firmware; may be repeated: {', '.join(Quirk)}."),
    ] = None,
) -> None:
    """Run a simulated charging station, which connects to any OCPP central system.

    Drivers charge again and again. On a terminal, type 'help' for commands that simulate other events, such as faults.
    """
    with foreseen(json=False):
        if not url.startswith(("ws://", "wss://")):
            raise BadOption("--url: expected ws://host:port/path or wss://host:port/path")
        if not station_id or len(station_id) > 48 or ":" in station_id:  # which Basic authentication has no place for
            raise BadOption("--id: expected 1 to 48 characters without a colon")
        cards = card or ["RECARGA1"]
        length_max = 20 if protocol is Protocol.V1_6 else 36
        if any(not 0 < len(id_tag) <= length_max for id_tag in cards):
            raise BadOption(f"--card: expected 1 to {length_max} characters")
        tls = _tls_context(url, tls_cert, tls_key)
        quirks = _quirks(quirk or [], protocol)
        settings = url, station_id, protocol, connectors, password, cards, power, energy, interval, speed, tls, quirks
        asyncio.run(_run(*settings, once=once))


def _quirks(names: list[str], protocol: Protocol) -> tuple[Quirk, ...]:
    """Return the quirks of these names. Raises ``BadOption``."""
    quirks: list[Quirk] = []
    for name in names:
        try:
            quirk = Quirk(name)
        except ValueError:
            raise BadOption(f"--quirk {name}: unknown; expected one of {', '.join(Quirk)}") from None
        if quirk.needs_ocpp16 and protocol is not Protocol.V1_6:
            reason = f"with {protocol} a station chooses the ids of its transactions anyway"
            raise BadOption(f"--quirk {name} needs --protocol {Protocol.V1_6}: {reason}")
        if quirk.needs_ocpp201 and protocol is Protocol.V1_6:
            raise BadOption(f"--quirk {name} needs --protocol {Protocol.V2_0_1}")
        if (other := quirk.excluded_by(quirks)) is not None:
            raise BadOption(f"--quirk {other} and --quirk {name} exclude each other; leave one out")
        quirks.append(quirk)
    return tuple(quirks)


def _tls_context(url: str, cert: Path | None, key: Path | None) -> SSLContext | None:
    """Return a TLS context with the client certificate; None without a certificate. Raises ``BadOption``."""
    from nodes.util.tls import client_context

    if cert is None and key is None:
        return None
    if cert is None or key is None:
        raise BadOption("--tls-cert and --tls-key: expected both or neither")
    if not url.startswith("wss://"):
        raise BadOption("--tls-cert needs a --url with wss://")
    context = client_context()
    try:
        context.load_cert_chain(cert, key)
    except OSError as error:
        raise BadOption(f"--tls-cert {cert}, --tls-key {key}: {error.strerror or error}") from error
    return context


async def _run(
    url: str,
    station_id: str,
    protocol: Protocol,
    connectors: int,
    password: str,
    cards: list[str],
    power_w: int,
    energy_wh: int | None,
    interval_s: int,
    speed: float,
    tls: SSLContext | None,
    quirks: tuple[Quirk, ...],
    *,
    once: bool,
) -> None:
    from random import Random

    from nodes.util.clocks import LiveClock
    from nodes.util.process import stop_signals
    from sim.city.charger.client import Client
    from sim.city.charger.console import Console
    from sim.city.charger.drivers import Driver
    from sim.city.charger.fast_time import FastTime
    from sim.city.charger.station import Model, Station
    from sim.city.charger.v16 import Dialect16
    from sim.city.charger.v201 import Dialect201

    clock = LiveClock(FastTime(speed))

    def tell(text: str) -> None:
        time = datetime.fromtimestamp(clock.now_ms() / 1000, UTC)
        typer.echo(f"{time:%H:%M:%S} {text}")

    # as if it had charged since 2026, so that the meter doesn't go back from one start to the next
    register_wh = int((clock.now_ms() / 1000 - _SINCE_S) * power_w / 3600) % _REGISTER_MAX_WH
    model = Model(station_id, connectors, power_w, register_wh, password, quirks=quirks)
    station = Station(model, clock, Dialect16 if protocol is Protocol.V1_6 else Dialect201, tell)
    station.configuration["MeterValueSampleInterval"] = str(interval_s)
    random = Random()  # noqa: S311 - a simulation
    drivers = [Driver(station, card, energy_wh, random) for card in cards]
    with stop_signals() as stop, _typed_commands(Console(station, stop.set)):
        client = Client(station, url, tell, tls)
        connecting = asyncio.ensure_future(client.run())
        using = asyncio.ensure_future(_charge_once(station, drivers[0]) if once else _charge_always(station, drivers))
        stopping = asyncio.ensure_future(stop.wait())
        tasks = connecting, using, stopping
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in tasks:
                if task.done():
                    task.result()
        finally:
            await client.close()
            station.close()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)


async def _charge_always(station: Station, drivers: list[Driver]) -> None:
    await station.until(lambda: station.uplink.is_online)
    async with asyncio.TaskGroup() as group:
        for driver in drivers:
            group.create_task(driver.drive())


async def _charge_once(station: Station, driver: Driver) -> None:
    await station.until(lambda: station.uplink.is_online)
    if not await driver.charge():
        raise CommandError("the card was refused")
    await station.until(lambda: station.uplink.is_idle)


@contextmanager
def _typed_commands(console: Console) -> Iterator[None]:
    """Context manager that executes typed commands from standard input, if standard input is a terminal."""
    if not sys.stdin.isatty():
        yield
        return
    loop = asyncio.get_running_loop()

    def read() -> None:
        if not (data := os.read(0, 4096)):  # Ctrl-D
            data = b"quit"
        for line in data.decode(errors="replace").splitlines():
            if text := console.execute(line):
                typer.echo(text)

    loop.add_reader(0, read)
    try:
        yield
    finally:
        with suppress(OSError):
            loop.remove_reader(0)
