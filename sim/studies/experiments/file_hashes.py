"""The hashes of the files that a scenario's run reads. A changed file makes another scenario."""

from collections.abc import Iterable
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from nodes.util.documents import DocumentError
from nodes.util.documents.opened_files import recorded_files
from nodes.util.documents.own_functions import with_siblings
from sim.fleet.fleet import Fleet
from sim.scenario.load import LoadedScenario
from sim.scenario.own_code import code_files

_known: dict[str, dict[str, str]] = {}
"""The hash of each data file, by the scenario's ``_shape``. Parsing the files for each of a sweep's runs would take long."""


def file_hashes(loaded: LoadedScenario) -> list[str]:
    """Return the hashes of a scenario's data files and code files. Raises ``OSError``."""
    code = (str(source) for file in code_files(loaded.resolved) for source in with_siblings(file))
    return [*_data_hashes(loaded).values(), *_hashes(code).values()]


def _data_hashes(loaded: LoadedScenario) -> dict[str, str]:
    shape = repr(_shape(loaded.resolved))
    with suppress(KeyError, OSError):
        if _hashes(_known[shape]) == _known[shape]:  # a changed file may name other files
            return _known[shape]
    with recorded_files() as files, suppress(DocumentError):  # the run reports the error
        Fleet(loaded.scenario, runs_code=False)
        _known[shape] = _hashes(files)
    return _hashes(files)


def _shape(data: object) -> object:
    """Return a scenario's data without the sizes of its numbers, which don't decide what files are read."""
    if isinstance(data, dict):
        return {key: _shape(value) for key, value in data.items()}
    if isinstance(data, list):
        return [_shape(value) for value in data]
    return bool(data) if isinstance(data, int | float) else data


def _hashes(files: Iterable[str]) -> dict[str, str]:
    return {file: sha256(Path(file).read_bytes()).hexdigest() for file in files}
