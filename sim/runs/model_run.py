"""A run of a scenario without nodes (``sim.worlds.model``): the same vehicles at the same points, many times faster."""

from collections.abc import Coroutine, Generator
from contextlib import ExitStack
from typing import Any

from simpy import Environment
from simpy.events import Event

from nodes.util.infrequent_gc import infrequent_gc
from sim.engine.randomness import Randomness
from sim.fleet.background.operator import Operator
from sim.fleet.fleet import Fleet
from sim.own_code.mistakes import blaming_own_code
from sim.records.history import BufferedHistoryWriter, HistoryWriter
from sim.records.power_log import PowerLog
from sim.runs.limit_watch import LimitWatch
from sim.runs.progress import OnProgress
from sim.runs.run_folder import RunFolder, RunRecord
from sim.scenario.advice.modes import refuse_asking, refuse_companies, refuse_only_crowds, warnings_without_nodes
from sim.scenario.load import LoadedScenario
from sim.worlds.model.client import ModelClient, NoNodes
from sim.worlds.model.points import ModelPoints
from sim.worlds.model.tables import ModelTables

_UNPLUG_S = 300.0
"""Time that vehicles have to unplug after the end, as in a virtual run."""
_BUFFER_BYTES = 1 << 17


class _ModelBridge:
    """A ``Bridge`` without an event loop: the history's time equals the simulation's time."""

    def __init__(self, environment: Environment) -> None:
        self._environment = environment

    def event_of(self, coroutine: Coroutine[Any, Any, Any]) -> Event:
        """Raise ``NotImplementedError``: a run without nodes has no coroutines, as only the vehicles take time."""
        coroutine.close()
        raise NotImplementedError("a run without nodes has no coroutines")

    def elapsed_ns(self) -> int:
        """Return the simulation's current time, in nanoseconds since the start."""
        return round(self._environment.now * 1e9)

    def due_ns(self, simulated_s: float) -> int:
        """Convert a simulated time from seconds to nanoseconds, without scaling."""
        return round(simulated_s * 1e9)


class ModelRun:
    """Plays a scenario's vehicles on the scenario's points. Faults and everything else about nodes are left out."""

    def __init__(self, loaded: LoadedScenario, folder: RunFolder, command: str, on_progress: OnProgress) -> None:
        """Plan the fleet. Raises ``DocumentError`` for invalid files that the scenario names."""
        refuse_companies(loaded)
        refuse_asking(loaded)
        refuse_only_crowds(loaded)
        self._loaded = loaded
        self._scenario = loaded.scenario
        self._folder = folder
        self._command = command
        self._on_progress = on_progress
        self._fleet = Fleet(loaded.scenario, loaded.problem)
        self._environment = Environment()
        self._limits = LimitWatch(loaded.scenario, self._environment)

    @property
    def warnings(self) -> list[str]:
        """Warnings about probable mistakes in the scenario's points files, and about what needs nodes."""
        return [*self._fleet.city.warnings, *warnings_without_nodes(self._scenario)]

    def play(self) -> float:
        """Play the scenario; leaves history and databases in the run folder. Return the simulated seconds."""
        self._folder.write_scenario(self._loaded.resolved)
        start_ms = int(self._scenario.time.start.timestamp() * 1000)
        city = self._fleet.city
        with (
            self._folder.history.open("wb", buffering=_BUFFER_BYTES) as file,
            ModelTables.open(self._folder.nodes, city.node_ids, start_ms) as tables,
            PowerLog.open(self._folder.power) as power_log,
            infrequent_gc(),
            blaming_own_code(self._loaded.resolved),
            ExitStack() as at_end,
        ):
            points = ModelPoints(city.files, start_ms, tables.add, tables.add)
            history = BufferedHistoryWriter(file, on_record=self._limits.on_record)
            at_end.callback(history.flush)
            client = self._client(history, points, power_log)
            record = RunRecord(self._loaded, self._fleet, client)
            record.begin("model", self._command, 1.0)
            self._environment.run(until=self._environment.process(self._phases(client, record)))
            points.catch_up(client.civil_ms())
            for point in points:
                tables.add(point)
                for reservation in point.reservations.values():
                    tables.add(reservation)
                if point.session is not None:
                    tables.add(point.session)
            record.end(
                figures={"requests": client.requests},
                **self._limits.end_members,
            )
        return float(self._environment.now)

    def _client(self, history: HistoryWriter, points: ModelPoints, power_log: PowerLog) -> ModelClient:
        return ModelClient(
            scenario=self._scenario,
            environment=self._environment,
            bridge=_ModelBridge(self._environment),
            target=NoNodes(),
            history=history,
            randomness=Randomness(self._scenario.seed),
            city=self._fleet.city,
            run_id=f"{self._scenario.seed:x}",
            closing=self._environment.event(),
            scale=1.0,
            fleet_size=self._fleet.numbers,
            points=points,
            power_log=power_log,
        )

    def _phases(self, client: ModelClient, record: RunRecord) -> Generator[Event, Any]:
        """Run the vehicles until the scenario's end, then make the unfinished vehicles leave."""
        environment = self._environment
        time_spec = self._scenario.time
        driving = self._fleet.start(client)
        operator = Operator(client, client.randomness.stream("operator"), per_hour=0, until_s=time_spec.duration_s)
        for outage in self._fleet.outages:
            environment.process(operator.take_out(outage))
        self._limits.start(client.closing)
        environment.process(record.report_progress(self._on_progress))
        yield driving | self._limits.or_aborted(environment.timeout(self._fleet.end_s))
        client.closing.succeed()
        yield driving | environment.timeout(_UNPLUG_S)
