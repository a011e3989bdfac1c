"""The files of a run that the measures need: scenario, history and databases, each read once."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from sim.errors import LaboratoryError, MeasureError
from sim.measure.databases import NodeDatabase, read_databases
from sim.measure.load_samples import arrivals_end_s
from sim.measure.node_record import NodeRecord, read_node_record
from sim.measure.propagation.lags import Propagation, read_propagation
from sim.measure.recording import OnLines, Recording, read_recording
from sim.measure.run_metadata import OCPP
from sim.measure.stations import OcppMeasures, measure_stations
from sim.records.history import Json
from sim.records.power_log import read_power_log
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.scenario.schema import Scenario


@dataclass(frozen=True)
class RunFiles:
    """The content of a run folder."""

    folder: RunFolder
    scenario: Scenario
    scenario_text: str
    recording: Recording
    databases: list[NodeDatabase]
    ocpp: OcppMeasures | None = None
    power: Sequence[Json] = ()
    """The records of ``power.jsonl``, if the scenario has sites."""

    @cached_property
    def propagation(self) -> Propagation:
        """How the load's changes have spread among the nodes, without those of the audit. Raises ``MeasureError``."""
        node_ids = self.scenario.network.node_ids if self.recording.begin.has_nodes else ()
        last_response_s = max(self.recording.operations.done_ns, default=0) / 1e9
        return read_propagation(self.folder.versions, node_ids).made_until(max(self._load_s, last_response_s))

    @property
    def _load_s(self) -> float:
        return arrivals_end_s(self.scenario, self.recording) / self.recording.begin.scale

    def read_node_record(self) -> NodeRecord:
        """Read the record of the nodes over time. Raises ``MeasureError``."""
        return read_node_record(self.folder.steps, self._load_s)


def read_run_files(run_dir: Path, on_lines: OnLines = lambda _: None, recording: Recording | None = None) -> RunFiles:
    """Read a run folder; ``on_lines`` is called with the progress. ``recording`` holds the history if already read.

    Raises ``MeasureError``, ``DocumentError`` and ``OSError`` if files are missing or damaged.
    """
    folder = RunFolder(run_dir)
    scenario = load_scenario(folder.scenario).scenario
    if recording is None:
        recording = read_recording(folder.history, on_lines)
    begin = recording.begin
    node_ids = () if begin.mode == OCPP else scenario.network.node_ids
    databases = read_databases(folder.nodes, node_ids, begin.driver_suffix, begin.unused_points)
    text = folder.scenario.read_text(encoding="utf-8")
    has_log = begin.mode not in (OCPP, "remote") and any(scenario.network.power_sections())
    if has_log and not folder.power.exists():
        raise MeasureError(f"{folder.power}: there is no such file")
    try:
        power = read_power_log(folder.power) if scenario.network.has_sites else []
    except LaboratoryError as error:
        raise MeasureError(str(error)) from error
    return RunFiles(folder, scenario, text, recording, databases, measure_stations(folder.ocpp, folder.stations), power)
