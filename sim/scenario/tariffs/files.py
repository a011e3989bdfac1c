"""Tariffs in files beside a scenario.

The files are inlined into the scenario, so that run folders and other machines don't need the files.
"""

from collections.abc import Callable
from pathlib import Path as FilePath

from nodes.domain.tariffs.pricing import read_tariff, without_groups
from nodes.util.documents import Document, DocumentError, Path, Plain, read_document
from sim.scenario.shipped import exists

_SUFFIXES = (".json", ".yaml", ".yml")


def with_tariff_paths(data: Plain, folder: FilePath) -> Plain:
    """Return a scenario's data with the paths of tariff files resolved against ``folder``."""
    return _replaced(data, (), lambda name, _: str(folder / name))


def with_tariff_files(document: Document) -> Plain:
    """Return a scenario's data with each tariff file's path replaced by the file's content.

    Raises ``DocumentError``.
    """

    def content(name: str, path: Path) -> Plain:
        if not exists(FilePath(name)):
            raise document.error(path, f"there is no file {name}")
        file = read_document(name)
        data = file.data
        if isinstance(data, dict):  # the scenario checks currency and groups
            data = {"currency": "EUR"} | without_groups(data)
        if problems := read_tariff(data).problems:
            raise DocumentError(file.problems((), problems))
        return file.data

    return _replaced(document.data, (), content)


def _replaced(data: Plain, path: Path, change: Callable[[str, Path], Plain]) -> Plain:
    """Return the data with every tariff file's name replaced by the result of ``change``."""
    if path[-1:] == ("tariff",) or path[:-1] == ("tariffs",):
        return change(data, path) if isinstance(data, str) and data.lower().endswith(_SUFFIXES) else data
    if path and path[0] not in ("tariffs", "network"):
        return data
    if isinstance(data, dict):
        return {key: _replaced(value, (*path, key), change) for key, value in data.items()}
    if isinstance(data, list):
        return [_replaced(value, (*path, number), change) for number, value in enumerate(data)]
    return data
