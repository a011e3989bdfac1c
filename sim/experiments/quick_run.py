"""A run without nodes that leaves no files: a sweep needs the vehicles' outcomes, not a history of requests.

The vehicles, their behaviour and the figures are the same as in ``ModelRun``.

A quick run is several times faster than a ``ModelRun``. A sweep uses a ``ModelRun`` instead if the replication's report
is kept, if a limit or check needs the history, or if a point would refuse a driver. The same goes for a scenario with
trips, outages, reservations other than a replay's, ``elsewhere_share``, ``open_ended_share``, or ``overstay_share``
outside of sites.
"""

import os
from collections.abc import Generator
from io import BytesIO
from pathlib import Path
from typing import Any, NamedTuple

from simpy import Environment
from simpy.events import Event

from nodes.domain.billing.bill import Bill
from sim.engine.randomness import Randomness
from sim.fleet.fleet import Fleet
from sim.history import HistoryWriter, Json
from sim.measure.power import has_sites
from sim.measure.recording import Recorder
from sim.power_log import PowerLog
from sim.report.run_files import RunFiles
from sim.runs.model_run import UNPLUG_S, ModelBridge
from sim.runs.run_folder import RunFolder, RunRecord
from sim.scenario.limit_terms import COUNTS
from sim.scenario.load import LoadedScenario
from sim.scenario.schema import Scenario
from sim.worlds.model.client import NoNodes, has_plain_visits
from sim.worlds.model.points import ModelPoints
from sim.worlds.model.quick import NotQuick, QuickClient, QuickVehicle


class QuickRun(NamedTuple):
    """The result of a quick run."""

    files: RunFiles
    """The contents of the run's files, in memory. There is no folder."""
    outcomes: list[Json]
    """The history's lines about the vehicles' outcomes."""


def play_quickly(loaded: LoadedScenario, command: str) -> QuickRun | None:
    """Play a quick run.

    Return None if the scenario needs a ``ModelRun``. Raises ``DocumentError`` like ``ModelRun``.
    """
    if not _may_be_quick(loaded.scenario):
        return None
    try:
        return _play(loaded, command)
    except NotQuick:
        return None


def _may_be_quick(scenario: Scenario) -> bool:
    """Whether visits are plain, and neither a limit nor a check needs the history."""
    if scenario.checks:
        return False
    for limit in scenario.slo:
        counts_requests = any(figure.name in COUNTS and not figure.needs_nodes for figure in limit.comparison.figures)
        if counts_requests or limit.abort_after_s is not None:
            return False
    return has_plain_visits(scenario) and not scenario.network.companies and not scenario.asking_classes


def _play(loaded: LoadedScenario, command: str) -> QuickRun:
    scenario = loaded.scenario
    environment = Environment()
    lines: list[Json] = []
    power: list[Json] = []
    bills: list[Bill] = []
    fleet = Fleet(scenario, loaded.problem)
    client = QuickClient(
        scenario=scenario,
        environment=environment,
        bridge=ModelBridge(environment),
        target=NoNodes(),
        history=HistoryWriter(BytesIO(), on_record=lines.append),
        randomness=Randomness(scenario.seed),
        city=fleet.city,
        run_id=f"{scenario.seed:x}",
        closing=environment.event(),
        scale=1.0,
        fleet_size=fleet.numbers,
        points=ModelPoints(fleet.city.files, int(scenario.time.start.timestamp() * 1000), lambda _: None, bills.append),
        bills=bills,
        power_log=PowerLog(power.append) if has_sites(scenario) else PowerLog(),
    )
    record = RunRecord(loaded, fleet, client)
    record.begin("model", command, 1.0)

    def phases() -> Generator[Event, Any, None]:
        driving = fleet.start(client, QuickVehicle)
        yield driving | environment.timeout(fleet.end_s)
        client.closing.succeed()
        yield driving | environment.timeout(UNPLUG_S)

    environment.run(until=environment.process(phases()))
    record.end()
    recorder = Recorder(lines[0])
    recorder.take(lines[-1])
    recording = recorder.recording
    recording.operations = client.operations
    for line in client.outcomes:
        recording.vehicle_outcomes.add(line["class"], line["value"], line["civil_ms"])
    files = RunFiles(RunFolder(Path(os.devnull)), scenario, "", recording, client.databases(), power=power)
    return QuickRun(files, client.outcomes)
