"""Finds a scheduler by its name, or loads a user's own from ``file.py:function`` or ``module:function``."""

import inspect
import re
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import cast

from nodes.errors import ConfigError
from nodes.sites.optimum import has_solver
from nodes.sites.schedulers import SCHEDULERS
from nodes.sites.situation import Scheduler
from nodes.util.documents.own_functions import LoadingError, load_function, takes_one_argument
from nodes.util.documents.problems import found, suggestion
from nodes.util.extras import install_command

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
    try:
        function = load_function(text, "scheduler", folder)
    except LoadingError as error:
        raise SchedulerError(str(error)) from error
    name = text.rpartition(":")[2]
    if inspect.iscoroutinefunction(function) or not takes_one_argument(function):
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
