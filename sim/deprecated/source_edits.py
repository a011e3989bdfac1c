"""Planted bugs of version 0.1.0, which change lines of the nodes' source when it is imported. The files stay as they are.

A program can still define and plant such bugs. Those of the catalogue replace functions instead (``sim.planted_bugs``).
"""

import sys
from collections.abc import Sequence
from dataclasses import dataclass
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec, spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType
from typing import cast

from nodes.deprecated._modules import MODULES
from nodes.deprecated.import_hook import PresentModule
from sim import planted_bugs
from sim.planted_bugs import PlantedBug, PlantingError


@dataclass(frozen=True, slots=True)
class Edit:
    """A change of one module's source: ``old`` stands in it exactly once and becomes ``new``."""

    module: str
    old: str
    new: str


class TooLate(PlantingError):
    """A module that the bug is in was imported already: what runs would be the right code, or half of each."""


class EditMissed(PlantingError):
    """A line that a bug changes does not stand exactly once in its module: somebody has rewritten it.

    ``module`` says where, ``times`` how often it stands there.
    """

    def __init__(self, module: str, old: str, times: int) -> None:
        shown = old.strip().partition("\n")[0]
        super().__init__(f"{module}: {shown!r} stands there {times} times, expected once; write the planted bug anew")
        self.module = module
        self.times = times


def _has_edits(bug: PlantedBug) -> bool:
    return all(isinstance(change, Edit) for change in cast("Sequence[object]", bug.changes))


def edits(bug: PlantedBug) -> tuple[Edit, ...]:
    """``PlantedBug.edits``. Raises ``AttributeError`` for a bug that replaces functions."""
    if not _has_edits(bug):
        raise AttributeError(f"{bug.name} has no edits: it replaces functions, see its changes")
    return cast("tuple[Edit, ...]", bug.changes)


def modules(bug: PlantedBug) -> tuple[str, ...]:
    """``PlantedBug.modules``: those that it is in, in order of their first change."""
    if _has_edits(bug):
        return tuple(dict.fromkeys(edit.module for edit in edits(bug)))
    return tuple(dict.fromkeys(change.address.partition(":")[0] for change in bug.changes))


def plant(bug: PlantedBug) -> None:
    """Let this process have the bug; one with edits from the first import of its modules on.

    Raises ``TooLate`` when one of them was imported before, ``EditMissed`` when a line to be changed is not there; then
    nothing is planted.
    """
    if not _has_edits(bug):
        planted_bugs.plant(bug)
        return
    sources: dict[str, str] = {}
    for edit in edits(bug):
        module = MODULES.get(edit.module, edit.module)
        if module in sys.modules:
            raise TooLate(f"{bug.name} cannot be planted: this process has imported {module} already")
        sources[module] = edited(sources.get(module) or source_path(module).read_text("utf-8"), [edit])
    sys.meta_path.insert(0, _Finder(sources))


def edited_sources(bug: PlantedBug) -> dict[str, str]:
    """Return the source of every module that the bug is in, with the bug in it. Raises ``EditMissed``."""
    return {
        module: edited(source_path(module).read_text("utf-8"), [edit for edit in edits(bug) if edit.module == module])
        for module in modules(bug)
    }


def edited(source: str, edits: Sequence[Edit]) -> str:
    """Return the source after the edits, made one after the other. Raises ``EditMissed``."""
    for edit in edits:
        if (times := source.count(edit.old)) != 1:
            raise EditMissed(edit.module, edit.old, times)
        source = source.replace(edit.old, edit.new)
    return source


def source_path(module: str) -> Path:
    """Return the file of a module, found without importing anything."""
    package, *inside = MODULES.get(module, module).split(".")
    spec = find_spec(package)
    assert spec is not None and spec.origin is not None, f"{package} is not installed"
    path = Path(spec.origin).parent.joinpath(*inside)
    return path / "__init__.py" if path.is_dir() else path.with_suffix(".py")


class _Planter(PresentModule):
    """Compiles the source it is given, past the byte-code cache."""

    def __init__(self, name: str, path: str, source: str) -> None:
        super().__init__(name, path)
        self._source = source

    def get_code(self, fullname: str) -> CodeType:
        del fullname
        return self.source_to_code(self._source.encode(), self.path)


class _Finder(MetaPathFinder):
    """Finds the modules that the bug is in, for the planter."""

    def __init__(self, sources: dict[str, str]) -> None:
        self._sources = sources

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        source = self._sources.get(fullname)
        found = None if source is None else PathFinder.find_spec(fullname, path, target)
        if source is None or found is None or found.origin is None:
            return None
        planter = _Planter(fullname, found.origin, source)
        return spec_from_file_location(fullname, found.origin, loader=planter)
