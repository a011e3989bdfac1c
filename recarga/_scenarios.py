"""Scenarios from Python objects, and as the files that the laboratory reads."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from datetime import timedelta
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import orjson

from nodes.util.documents.own_functions import address_of
from nodes.util.files import checked_output
from recarga._errors import ScenarioError, readable_errors
from sim.scenario.load import load_scenario, with_absolute_paths
from sim.scenario.shipped import find_scenario, shipped_scenarios, summary_of


class Scenario(Mapping[str, Any]):
    """A valid scenario from Python objects, as returned by ``scenario()``: a read-only mapping of the scenario's keys.

    ::

        recarga.scenario("rush_hour", fleet={"vehicles": 500})["fleet"]    # {'vehicles': 500}
    """

    def __init__(self, data: Mapping[str, Any]) -> None:
        self._data = plain(data)
        with scenario_file(self._data) as path, readable_errors(str(path)):
            load_scenario(path)

    def __getitem__(self, key: str) -> Any:
        return self._data[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._data)

    def __len__(self) -> int:
        return len(self._data)

    def __repr__(self) -> str:
        return f"recarga.scenario(**{self._data!r})"

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Write the scenario as a YAML file for ``recarga run``, and return the path.

        Raises ``FileExistsError`` instead of replacing a file that ``save`` hasn't written.

        ::

            recarga.scenario("rush_hour", fleet={"vehicles": 500}).save("small.yaml")
        """
        from sim.runs.run_folder import write_yaml

        target = Path(path)
        with checked_output(target, "a saved scenario", _is_saved_scenario).open("w", encoding="utf-8") as file:
            write_yaml(self._data, file)
        return target


def _is_saved_scenario(content: bytes) -> bool:
    """Whether a file has a scenario's keys, in the very layout of ``save``. A file with a user's comments has not."""
    from nodes.util.documents import DocumentError, parse_document
    from sim.runs.run_folder import write_yaml
    from sim.scenario.schema import Scenario as Model

    try:
        data = parse_document(content, "scenario.yaml").data
    except DocumentError:
        return False
    if not isinstance(data, dict) or not data.keys() <= {"extends", *Model.model_fields}:
        return False
    text = StringIO()
    write_yaml(data, text)
    return text.getvalue().encode() == content


ScenarioLike = str | os.PathLike[str] | Mapping[str, Any]
"""A scenario file, the name of a shipped scenario, or a scenario's content."""


def scenario(extends: str | os.PathLike[str] | None = None, /, **sections: Any) -> Scenario:
    """Return a scenario from Python objects, for ``run`` and ``sweep``.

    ``extends`` is the base that the sections change: a scenario file, or the name of a shipped scenario. Sections and
    keys are as in a scenario file, with units in the names: ``duration_s`` is in seconds, ``max_power_w`` in watts. Times may be
    ``datetime`` and ``timedelta``. Relative paths start in the current folder. Raises ``ScenarioError`` with every problem.

    ::

        saturday = recarga.scenario(
            name="saturday",
            time={"start": datetime(2026, 3, 7, 8, tzinfo=UTC), "duration_s": timedelta(hours=10)},
            network={"nodes": 1, "points_per_node": 4},
            fleet={"vehicles": 60},
        )
    """
    base = {} if extends is None else {"extends": os.fspath(extends)}
    return Scenario(base | sections)


def scenarios() -> dict[str, str]:
    """Return the purpose of each scenario that comes with Recarga, by the scenario's name.

    ::

        for name, purpose in recarga.scenarios().items():
            print(name, purpose)
    """
    return {name: summary_of(path) for name, path in shipped_scenarios().items()}


def plain(data: Mapping[str, Any]) -> dict[str, Any]:
    """Return Python objects as the plain data of a YAML file.

    Raises ``ScenarioError`` for objects that can't be converted.
    """
    try:
        found: dict[str, Any] = orjson.loads(orjson.dumps(dict(data), _plain_object, orjson.OPT_SERIALIZE_NUMPY))
    except TypeError as error:
        raise ScenarioError(f"a scenario cannot hold this: {error.__cause__ or error}") from None
    return found


def _plain_object(value: Any) -> Any:
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, os.PathLike):
        return os.fspath(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, range | set | frozenset):
        return sorted(value)
    if callable(value) and not isinstance(value, type):
        return address_of(value)
    raise TypeError(f"{type(value).__name__} {value!r}")


@contextmanager
def scenario_file(scenario: ScenarioLike) -> Iterator[Path]:
    """Context manager with the path of a scenario. A scenario from Python objects is written to a temporary file."""
    if not isinstance(scenario, Mapping):
        yield Path(scenario)
        return
    data = plain(scenario)
    base = data.get("extends")
    if isinstance(base, str) and (found := find_scenario(Path(base))) is not None:
        data["extends"] = str(found.path.absolute())
    elif base is None:
        data = {"name": "scenario"} | data
    with TemporaryDirectory(prefix="recarga-") as folder:
        path = Path(folder) / "scenario.json"
        path.write_bytes(orjson.dumps(with_absolute_paths(data, Path.cwd())))
        yield path


def overrides(changes: Mapping[str, Any] | None, seed: int | None) -> list[str]:
    """Return settings as arguments of ``--set``."""
    found = [f"{path}={orjson.dumps(value).decode()}" for path, value in plain(changes or {}).items()]
    return found if seed is None else [*found, f"seed={seed}"]
