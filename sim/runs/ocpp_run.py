"""A run of a scenario's stations against somebody else's central system. The run uses only OCPP."""

import asyncio
import os
import re
import time
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from nodes.util.documents.tables import Table, read_table
from sim.city.charger.client import ConnectError
from sim.city.city import CityStation, build_city
from sim.engine.randomness import Randomness
from sim.fleet.background.station_drivers import StationDriver
from sim.measure.run_metadata import OCPP
from sim.records.history import HistoryWriter
from sim.runs.progress import OnProgress, Progress
from sim.runs.run_folder import VERSIONS, RunFolder
from sim.scenario.advice.modes import check_central_system, ignored_keys, warnings_in_mode
from sim.scenario.load import LoadedScenario, load_scenario
from sim.util.wording import count
from sim.worlds.live_stations import LiveStations
from sim.worlds.process import resource_usage
from sim.worlds.stations import StationAccount, driver_numbers

_PROGRESS_S = 0.25
_CARD_CHARS_MAX = 20
"""Maximum length of a card's id in OCPP 1.6."""


class OcppRun:
    """Plays the stations of a scenario, and leaves a run folder without nodes.

    ``changes`` are the overrides with which the scenario was loaded; the run loads the scenario again with its time of
    start. ``accounts_file`` has ids, passwords and cards of stations. ``password`` is for the stations without a
    password in the file.
    """

    def __init__(
        self,
        loaded: LoadedScenario,
        folder: RunFolder,
        command: str,
        on_progress: OnProgress,
        *,
        changes: Sequence[str],
        url: str,
        accounts_file: Path | None = None,
        password: str = "",
    ) -> None:
        """Check the scenario, and read the stations' accounts.

        Raises ``DocumentError`` if the scenario or the file can't be used.
        """
        check_central_system(loaded)
        self.warnings = warnings_in_mode(loaded.scenario, OCPP)
        self._ignored = ignored_keys(loaded.scenario, OCPP)
        self._path = loaded.path
        self._changes = changes
        self._url = url
        self._scenario = loaded.scenario
        self._folder = folder
        self._command = command
        self._on_progress = on_progress
        network = loaded.scenario.network
        places = build_city(network, 0, Randomness(loaded.scenario.seed)).stations
        cards = driver_numbers(network.stations)
        # 14 hexadecimal digits are the UID of an RFID card, which some central systems of OCPP 2.0.1 insist on.
        self._accounts = [
            _account(place, f"LOAD{number:05d}", password, [f"{number:012X}{card:02X}" for card in cards])
            for number, place in enumerate(places, 1)
        ]
        if accounts_file is not None:
            self._accounts = _read_accounts(read_table(accounts_file), self._accounts)

    async def play(self) -> None:
        """Play the scenario. Raises ``ConnectError`` before any load if the central system can't be reached."""
        stations = LiveStations(
            self._scenario, self._accounts, dict.fromkeys(self._scenario.network.node_ids, self._url)
        )
        self._on_progress(Progress("trying to connect"))
        try:
            await stations.probe()
        except ConnectError as error:
            raise ConnectError(f"{error}{_advice(error)}") from error
        start_ms = time.time_ns() // 1_000_000
        start_ns = time.monotonic_ns()
        stations.start_ms = start_ms
        start = datetime.fromtimestamp(start_ms / 1000, UTC).isoformat(timespec="milliseconds")
        loaded = load_scenario(self._path, [*self._changes, f"time.start={start}"])
        self._folder.write_scenario(loaded.resolved)
        begin = {"name": loaded.scenario.name, "seed": loaded.scenario.seed, "mode": OCPP, "scenario_hash": loaded.hash}
        begin |= {"command": self._command, "started_ms": start_ms, "civil_start_ms": start_ms, "scale": 1.0}
        begin |= {"vehicles": 0, "points": 0, "versions": VERSIONS, "ignored": self._ignored}
        with self._folder.history.open("wb") as file:
            history = HistoryWriter(file)
            history.write(0, "run", "info", "begin", value=begin)
            async with stations.playing(start_ns, self._folder.ocpp, self._folder.stations, shows_cards=False):
                await self._watch(stations)
            now_ns = time.monotonic_ns() - start_ns
            if (used := resource_usage(os.getpid())) is not None:
                history.write(now_ns, "run", "info", "resources", value={"stations": used})
            end = {"civil_s": now_ns / 1e9, "departed": 0, "unfinished": 0}
            end |= {"late_ms_p99": stations.lateness.percentile_ms(0.99), "late_ms_max": stations.lateness.max_ms}
            end |= {"late_ms_p99_max": self._scenario.generator.late_ms_p99_max}
            history.write(now_ns, "run", "info", "end", value=end)

    async def _watch(self, stations: LiveStations) -> None:
        """Report progress until the stations are done."""
        duration_s = self._scenario.time.duration_s
        leaving = asyncio.create_task(stations.leave(after_s=duration_s))
        try:
            while not leaving.done():
                await asyncio.wait([leaving], timeout=_PROGRESS_S)
                at_s = stations.elapsed_s()
                phase = "charging" if at_s < duration_s else "finishing"
                calls = stations.messages.calls
                self._on_progress(
                    Progress(phase, at_s, max(at_s, duration_s), requests=calls, stations=stations.words())
                )
            leaving.result()
        finally:
            leaving.cancel()


def _advice(error: ConnectError) -> str:
    if "speak ocpp2.0.1" in str(error):
        return "; --set network.stations.ocpp201_share=0 leaves out that version"
    if "speak ocpp1.6" in str(error):
        return "; --set network.stations.ocpp201_share=1 leaves out that version"
    if error.reason in ("HTTP 401", "HTTP 403", "HTTP 404"):
        return "; --stations FILE gives the ids and passwords that the central system knows"
    return ""


def _account(place: CityStation, station_id: str, password: str, cards: Sequence[str]) -> StationAccount:
    drivers = [StationDriver(f"{station_id}-driver{number}", card) for number, card in enumerate(cards, 1)]
    return StationAccount(replace(place, id=station_id), drivers, place.id, password)


def _read_accounts(table: Table, made_up: Sequence[StationAccount]) -> list[StationAccount]:
    """Return the ``made_up`` accounts with the ids, passwords and cards of the table's first rows.

    Errors quote no cell, as any cell may be a secret.
    """
    ids = table.find("id", "station", "station id", "charge box id", "charge point id")
    passwords = table.find("password", "authorization key")
    cards = table.find("cards", "card", "id tags", "id tag", "id tokens", "id token")
    if ids is None:
        raise table.error(
            table.header_line, None, "expected a header with the column id, and perhaps password and cards"
        )
    accounts: list[StationAccount] = []
    lines: dict[str, int] = {}
    for (line, cells), usual in zip(table.rows(), made_up, strict=False):
        station_id = cells[ids]
        if not station_id or not station_id.isprintable():
            raise table.error(line, ids, "expected the id of a station")
        if lines.setdefault(station_id, line) != line:
            raise table.error(line, ids, f"line {lines[station_id]} has the same station")
        own = [] if cards is None else [card for card in re.split(r"[\s,;]+", cells[cards]) if card]
        if any(len(card) > _CARD_CHARS_MAX for card in own):
            raise table.error(line, cards, f"expected cards of up to {_CARD_CHARS_MAX} characters, separated by spaces")
        if cards is None:
            own = [driver.card for driver in usual.drivers if driver.card]
        password = (passwords is not None and cells[passwords]) or usual.password
        accounts.append(replace(_account(usual.place, station_id, password, own), name=usual.name))
    if len(accounts) < len(made_up):
        message = (
            f"has {count(len(accounts), 'station')}, the scenario {len(made_up):,}: lower network.stations.per_node"
        )
        raise table.error(table.header_line, None, message)
    return accounts
