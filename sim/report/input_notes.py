"""Notes about probable mistakes in the scenario and its files, for those who read the report and never saw the terminal."""

from collections.abc import Iterator
from pathlib import Path

from nodes.documents.problems import dotted
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.scenario.plausibility import probable_mistakes


def input_notes(files: RunFiles) -> Iterator[Note]:
    """Yield one warning for each key: sweeps and comparisons tell notes apart by their keys."""
    by_key: dict[str, list[str]] = {}
    for key, text in (*_about_settings(files), *_about_files_and_demand(files)):
        by_key.setdefault(key, []).append(f"{text}.")
    return (Note(key=key, text=" ".join(texts)) for key, texts in by_key.items())


def _about_settings(files: RunFiles) -> Iterator[tuple[str, str]]:
    for path, message in probable_mistakes(files.scenario):
        if path[0] != "time":  # the report shows the length of the run, and counts the vehicles that it cut
            yield dotted(path), f"{dotted(path)}: {message}"


def _about_files_and_demand(files: RunFiles) -> Iterator[tuple[str, str]]:
    """Yield what the run found when it began. Files are named without their folder, as reports are passed on."""
    replay = files.scenario.fleet.replay
    keys = dict.fromkeys(map(str, files.scenario.network.points_files.values()), "network.points_files")
    if replay is not None:
        keys[str(replay.path)] = "fleet.replay.path"
    for _, power in files.scenario.network.power_sections():
        keys |= {path: f"power.{key}" for key, path in power.files()}
    for warning in files.recording.begin.warnings:
        path = next((path for path in keys if warning.startswith(f"{path}: ")), None)
        yield ("network", warning) if path is None else (keys[path], Path(path).name + warning.removeprefix(path))
