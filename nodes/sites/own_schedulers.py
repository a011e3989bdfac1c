"""Finds a scheduler by its name, or loads a user's own from ``file.py:function`` or ``module:function``."""

import importlib
import inspect
import re
import sys
import traceback
import zlib
from collections.abc import Collection, Mapping
from pathlib import Path
from types import ModuleType
from typing import cast

from nodes.documents.problems import found, one_line, suggestion
from nodes.errors import ConfigError
from nodes.extras import install_command
from nodes.sites.optimum import has_solver
from nodes.sites.schedulers import SCHEDULERS
from nodes.sites.situation import Scheduler

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_-]{0,63}")


class SchedulerError(ConfigError, ValueError):
    """A scheduler is unknown or cannot be loaded."""


def check_name(name: str, own: Collection[str] = ()) -> None:
    """Raise ``SchedulerError`` unless the name is in ``own``, or names a built-in scheduler that can run.

    Loads no code.
    """
    known = list(dict.fromkeys([*SCHEDULERS, *own]))
    if name not in known:
        hint = suggestion(name, known)
        if ":" in name or name.endswith(".py"):
            hint = "; give your own a name at the node's start: recarga node --scheduler NAME=file.py:function"
        raise SchedulerError(f"expected one of the schedulers {', '.join(known)}, found {found(name)}{hint}")
    if name == "cheapest" and not has_solver():
        raise SchedulerError(f"the scheduler cheapest needs the solver HiGHS: {install_command('optimize')}")


def load_scheduler(text: str, folder: Path | None = None) -> Scheduler:
    """Return a built-in scheduler, or run a user's module and return its function. A file is relative to ``folder``."""
    if ":" not in text and not text.endswith(".py"):
        check_name(text)
        return SCHEDULERS[text]
    source, _, name = text.rpartition(":")
    if not source or not name.isidentifier():
        raise SchedulerError(f"expected a scheduler as file.py:function or module:function, found {found(text)}")
    path = (folder or Path()) / source
    if source.endswith(".py") and not path.is_file():
        raise SchedulerError(f"the scheduler's file {path} doesn't exist")
    try:
        module = _run_file(path) if source.endswith(".py") else importlib.import_module(source)
    except (Exception, SystemExit) as error:
        raise SchedulerError(f"the scheduler {text} cannot be loaded: {describe_error(error)}") from error
    function = getattr(module, name, None)
    if not callable(function):
        names = [key for key, value in vars(module).items() if inspect.isfunction(value)]
        raise SchedulerError(f"{source} has no function {found(name)}{suggestion(name, names)}")
    if inspect.iscoroutinefunction(function) or not _takes_one_argument(function):
        raise SchedulerError(f"the scheduler {text} must be a plain function of one argument: def {name}(situation)")
    return cast("Scheduler", function)


def load_schedulers(own: Mapping[str, str]) -> dict[str, Scheduler]:
    """Return the built-in schedulers and the user's own, which are given as ``{name: "file.py:function"}``."""
    for name in own:
        if name in SCHEDULERS:
            raise SchedulerError(f"{name} is a built-in scheduler; give yours another name")
        if not _NAME.fullmatch(name):
            raise SchedulerError(f"expected a scheduler's name of letters, digits, _ and -, found {found(name)}")
    return {**SCHEDULERS, **{name: load_scheduler(text) for name, text in own.items()}}


def describe_error(error: BaseException) -> str:
    """Describe an error in a user's code on one line, with the file and line where it occurred."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if _is_users(frame.filename)]
    place = f" ({Path(frames[-1].filename).name}, line {frames[-1].lineno})" if frames else ""
    return one_line(f"{type(error).__name__}: {error}".removesuffix(": ")) + place


def _is_users(file: str) -> bool:
    return not file.startswith(("<", str(Path(__file__).parent), str(Path(inspect.__file__).parent)))


def _run_file(path: Path) -> ModuleType:
    # The name can't hide another module. Dataclasses look their module up in ``sys.modules``.
    name = f"_recarga_scheduler_{zlib.crc32(bytes(path.resolve())):08x}"
    module = sys.modules[name] = ModuleType(name)
    module.__file__ = str(path)
    # Not through the import system, whose cached bytecode misses an edit within the same second.
    exec(compile(path.read_bytes(), path, "exec"), vars(module))  # noqa: S102 (the user has named this file)
    return module


def _takes_one_argument(function: Scheduler) -> bool:
    try:
        inspect.signature(function).bind(None)
    except TypeError:
        return False
    except ValueError:  # compiled functions may have no signature
        pass
    return True
