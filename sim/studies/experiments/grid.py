"""The grid of a sweep: the varying settings, and a cell for each combination of values."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import product
from math import prod
from pathlib import Path
from typing import Any

import orjson

from nodes.util.documents import DocumentError, Plain, parse_document
from sim.errors import BadSweep
from sim.scenario.durations import unit_of_key, with_plain_durations
from sim.scenario.fleet import other_name_of
from sim.scenario.load import LoadedScenario, load_scenario
from sim.scenario.sweep import spread
from sim.studies.experiments.setting_names import NODES

CELLS_MAX = 10_000
"""Maximum number of cells of a sweep. The limit catches typing errors: a grid grows with the product of the axes."""


@dataclass(frozen=True, slots=True)
class Axis:
    """A varying setting and its values."""

    path: str
    values: list[Plain]


@dataclass(frozen=True, slots=True)
class Cell:
    """One combination of settings."""

    number: int
    """Position in the grid, from 0."""
    settings: dict[str, Plain]
    """The values of the varying settings, by path."""
    changes: list[str]
    """All settings, as arguments of ``recarga run --set``."""
    loaded: LoadedScenario

    def with_seed(self, seed: int) -> LoadedScenario:
        """Return the scenario of one replication."""
        loaded = self.loaded
        data = loaded.resolved | {"seed": seed}
        return LoadedScenario(loaded.scenario.model_copy(update={"seed": seed}), loaded.path, data)


def read_axis(text: str) -> Axis:
    """Parse ``path=a,b,c`` or ``path=a..b:step``, with values in YAML. Raises ``BadSweep``."""
    path, equals, values = text.partition("=")
    if not equals or not path:
        raise BadSweep(f"--set {text}: expected path.to.key=value,value,… or path.to.key=from..to:step")
    try:
        data = parse_document(f"[{values}]", "--set").data
        plain_values = with_plain_durations(data, unit_of_key(path))
        assert isinstance(plain_values, list)
        return Axis(path, spread(plain_values))
    except DocumentError as error:
        raise BadSweep(f"--set {text}: {error.problems[0].message}") from error
    except ValueError as error:
        raise BadSweep(f"--set {text}: {error}") from error


def axes_of(section: Mapping[str, Any], options: Sequence[str]) -> list[Axis]:
    """Return the settings of a scenario's ``sweep.set``, replaced and extended by ``--set``. Raises ``BadSweep``.

    An option also replaces settings above or below its path: ``chargers`` replaces ``chargers.count``.
    """
    given = {axis.path: axis for axis in map(read_axis, options)}
    for path in given:
        for other in given:
            if _is_within(path, other):
                raise BadSweep(f"--set {path}: expected settings apart from each other; it is a part of {other}")
    found = {
        path: Axis(path, list(values))
        for path, values in section.items()
        if not any(_is_within(path, other) or _is_within(other, path) for other in given)
        and other_name_of(path) not in given
    }
    return list((found | given).values())


def _is_within(path: str, other: str) -> bool:
    return path.startswith(f"{other}.")


def repeated(options: Sequence[str]) -> Iterator[str]:
    """Yield a warning for each setting named by several ``--set``: the last option counts, but probably all were
    meant.
    """
    given: dict[str, list[Plain]] = {}
    for axis in map(read_axis, options):
        if axis.path in given:
            both = ",".join(map(yaml_text, [*given[axis.path], *axis.values]))
            yield f"--set {axis.path} is given twice, and the last one counts; for several values write --set {axis.path}={both}"
        given[axis.path] = [*given.get(axis.path, []), *axis.values]


def cells_of(scenario: Path, axes: Sequence[Axis], warn: Callable[[str], None] = lambda _: None) -> list[Cell]:
    """Return the cells of the grid. Raises ``DocumentError`` for values that the scenario doesn't accept, and
    ``BadSweep``.

    A setting that fails only by its number of nodes, such as two nodes for three companies, is left out with a warning.
    """
    size = prod(len(axis.values) for axis in axes)
    if size > CELLS_MAX:
        raise BadSweep(f"expected at most {CELLS_MAX:,} cells, found {size:,}")
    varied = {axis.path for axis in axes if len(axis.values) > 1}
    cells: list[Cell] = []
    refused: list[tuple[dict[str, Plain], DocumentError]] = []
    for values in product(*(axis.values for axis in axes)):
        settings = {axis.path: value for axis, value in zip(axes, values, strict=True)}
        changes = [f"{path}={yaml_text(value)}" for path, value in settings.items()]
        varying = {path: value for path, value in settings.items() if path in varied}
        try:
            cells.append(Cell(len(cells), varying, changes, _without_sweep(load_scenario(scenario, changes))))
        except DocumentError as error:
            if NODES not in varied or any(problem.path.startswith(NODES) for problem in error.problems):
                raise
            refused.append((varying, error))
    for varying, refusal in refused:
        fits_other_nodes = any(cell.settings == varying | {NODES: cell.settings[NODES]} for cell in cells)
        if not fits_other_nodes:
            raise refusal
        setting = ", ".join(f"{path}={yaml_text(value)}" for path, value in varying.items())
        problem = refusal.problems[0]
        warn(f"{setting} is impossible, and was left out: {problem.path}: {problem.message}")
    return cells


def yaml_text(value: Plain) -> str:
    """Return a value as YAML on one line: JSON, except for text."""
    return orjson.dumps(value).decode() if not isinstance(value, str) else value


def _without_sweep(loaded: LoadedScenario) -> LoadedScenario:
    """Remove the ``sweep`` section, which must not change the scenario's hash."""
    data = {key: value for key, value in loaded.resolved.items() if key != "sweep"}
    return replace(loaded, scenario=loaded.scenario.model_copy(update={"sweep": None}), resolved=data)
