"""The scenarios that come with Recarga, and how a scenario is found by name."""

import re
from dataclasses import dataclass
from pathlib import Path

from nodes.util.documents.problems import suggestion

_PACKAGE = Path(__file__).parents[1]
_FOLDERS = (_PACKAGE / "shipped_scenarios", _PACKAGE.parent / "scenarios")
"""Candidate folders of the shipped scenarios: in an installed package, and in a checkout."""
_SUFFIXES = (".yaml", ".yml")
_NAME = re.compile(r"[A-Za-z0-9_-]+")
_SUMMARY = re.compile(r"(?:# yaml-language-server:.*\n)?# *(.+)")

SCHEMA_FILE = "scenario.schema.json"
"""The JSON Schema of scenario files, beside the shipped scenarios."""


@dataclass(frozen=True, slots=True)
class FoundScenario:
    """A scenario file, and a warning if the given name could also mean another scenario."""

    path: Path
    warning: str | None = None


def shipped_folder() -> Path:
    """Return the folder of the shipped scenarios and their schema."""
    return next(filter(Path.is_dir, _FOLDERS), _FOLDERS[0])


def shipped_scenarios() -> dict[str, Path]:
    """Return the shipped scenarios by name."""
    return {path.stem: path for path in sorted(shipped_folder().glob("*.yaml"))}


def summary_of(path: Path) -> str:
    """Return the summary of a shipped scenario, which is the file's first comment."""
    match = _SUMMARY.match(path.read_text(encoding="utf-8"))
    return match[1] if match else ""


def find_scenario(given: Path, extending: Path | None = None) -> FoundScenario | None:
    """Return the scenario that a path or a name stands for.

    A file takes precedence: ``rush_hour`` is first the file ``rush_hour``, then ``rush_hour.yaml``, then the shipped
    scenario. ``extending`` is the file whose ``extends`` is being resolved. Paths are relative to this file, which
    can't extend itself.
    """
    path = given if extending is None else extending.parent / given
    shipped = shipped_scenarios().get(str(given))
    if _is_readable(path):
        return FoundScenario(path, _warning(given, path, shipped))
    if _NAME.fullmatch(str(given)):
        for file in map(path.with_suffix, _SUFFIXES):
            if _is_readable(file) and (extending is None or not file.samefile(extending)):
                return FoundScenario(file, _warning(given, file, shipped))
    return None if shipped is None else FoundScenario(shipped)


def not_found(name: str) -> str:
    """Return the error message for a missing scenario, suggesting the shipped scenario that may be meant."""
    known = shipped_scenarios()
    stem = Path(name).stem
    if stem in known:
        return f"there is no file {name!r}; the scenario that comes with Recarga is called {stem!r}"
    if _NAME.fullmatch(name) is None:
        return f"there is no file {name!r}"
    others = suggestion(name, known) or "; 'recarga scenarios' lists those that come with Recarga"
    return f"there is no file and no scenario {name!r}{others}"


def _warning(given: Path, file: Path, shipped: Path | None) -> str | None:
    if shipped is None or file.samefile(shipped):
        return None
    return f"{given} is the file {file} here, not the scenario of that name that comes with Recarga"


def _is_readable(path: Path) -> bool:
    """Whether the path exists and is no folder. Pipes are read, too: ``recarga run <(…)``."""
    return exists(path) and not path.is_dir()


def exists(path: Path) -> bool:
    """Whether the path exists."""
    try:
        return path.exists()
    except OSError, ValueError:  # invalid as a file name, such as one with a null byte
        return False
