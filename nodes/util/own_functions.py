"""Loads a user's own function from its address, ``file.py:function`` or ``module:function``."""

import importlib
import inspect
import sys
import traceback
import zlib
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

from nodes.documents.problems import found, one_line, suggestion

_GIVEN = "_recarga_given"
"""The module that has the functions which a program has given in place of an address."""
_OURS = tuple(str(Path(__file__).parents[2] / package) + "/" for package in ("nodes", "sim", "recarga"))
_LIBRARIES = ("<frozen", "<string>", str(Path(inspect.__file__).parent))


class LoadingError(ValueError):
    """A user's function cannot be loaded."""


def load_function(address: str, kind: str, folder: Path | None = None) -> Callable[..., Any]:
    """Run a user's module, and return its function. A file is relative to ``folder``. Raises ``LoadingError``.

    ``kind`` says what the function is for, such as ``scheduler``.
    """
    source, _, name = address.rpartition(":")
    if not source or not name.isidentifier():
        raise LoadingError(f"expected a {kind} as file.py:function or module:function, found {found(address)}")
    path = (folder or Path()) / source
    if source.endswith(".py") and not path.is_file():
        raise LoadingError(f"the {kind}'s file {path} doesn't exist")
    if source == _GIVEN and source not in sys.modules:
        raise LoadingError(f"the {kind} {name} exists only in the program that made the scenario; put it in a file")
    try:
        module = _run_file(path) if source.endswith(".py") else importlib.import_module(source)
    except (Exception, SystemExit) as error:
        raise LoadingError(f"the {kind} {address} cannot be loaded: {describe_error(error)}") from error
    function: Callable[..., Any] | None = getattr(module, name, None)
    if not callable(function):
        names = [key for key, value in vars(module).items() if inspect.isfunction(value)]
        raise LoadingError(f"{source} has no function {found(name)}{suggestion(name, names)}")
    return function


def address_of(function: Callable[..., Any]) -> str:
    """Return an address for a function. Only this process can load a function of a script, a notebook or a closure."""
    name = function.__name__
    module = sys.modules.get(function.__module__)
    if function.__module__ != "__main__" and getattr(module, name, None) is function:
        file = getattr(module, "__file__", None)
        return f"{file if file and not getattr(module, '__package__', '') else function.__module__}:{name}"
    given = vars(sys.modules.setdefault(_GIVEN, ModuleType(_GIVEN)))
    name = name if name.isidentifier() else "function"
    while given.setdefault(name, function) is not function:
        name += "_"
    return f"{_GIVEN}:{name}"


def takes_one_argument(function: Callable[..., Any]) -> bool:
    """Whether a function can be called with a single argument."""
    try:
        inspect.signature(function).bind(None)
    except TypeError:
        return False
    except ValueError:  # compiled functions may have no signature
        pass
    return True


def describe_error(error: BaseException) -> str:
    """Describe an error in a user's code on one line, with the file and line where it occurred."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if is_users(frame.filename)]
    place = f" ({Path(frames[-1].filename).name}, line {frames[-1].lineno})" if frames else ""
    return one_line(f"{type(error).__name__}: {error}".removesuffix(": ")) + place


def is_users(file: str) -> bool:
    """Whether a file with code is neither Recarga's, nor Python's, nor an installed library's."""
    return not file.startswith((*_OURS, *_LIBRARIES)) and "site-packages" not in file


def _run_file(path: Path) -> ModuleType:
    # The name can't hide another module. Dataclasses look their module up in ``sys.modules``.
    name = f"_recarga_own_{zlib.crc32(bytes(path.resolve())):08x}"
    module = sys.modules[name] = ModuleType(name)
    module.__file__ = str(path)
    # Not through the import system, whose cached bytecode misses an edit within the same second.
    exec(compile(path.read_bytes(), path, "exec"), vars(module))  # noqa: S102 (the user has named this file)
    return module
