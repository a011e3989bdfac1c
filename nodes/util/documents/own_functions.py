"""Loads a user's own function from its address, ``file.py:function`` or ``module:function``.

A user's file can import the modules and packages beside it, its siblings. The folder is never put on ``sys.path``:
``sys.modules`` would carry a sibling's state into the next run, and mix up two folders' modules of the same name.
"""

import ast
import builtins
import importlib
import inspect
import shutil
import sys
import traceback
import zlib
from annotationlib import Format
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from types import ModuleType
from typing import Any

from nodes.util.documents.problems import found, one_line, suggestion

_GIVEN = "_recarga_given"
"""The module's name in the address of a function that no other process can load."""
_given_functions: dict[str, Callable[..., Any]] = {}
"""The functions that this program has given in place of an address, by the address that each has got."""
_OURS = tuple(str(Path(__file__).parents[3] / package) + "/" for package in ("nodes", "sim", "recarga"))
_LIBRARIES = ("<frozen", "<string>", str(Path(inspect.__file__).parent))


class LoadingError(ValueError):
    """A user's function cannot be loaded."""


def load_function(address: str, kind: str, folder: Path | None = None) -> Callable[..., Any]:
    """Run a user's module, and return its function. A file is relative to ``folder``. Raises ``LoadingError``.

    ``kind`` says what the function is for, such as ``scheduler``. Each call executes a file and its siblings anew,
    unless the address comes from ``address_of`` in this process.
    """
    if address in _given_functions:
        return _given_functions[address]
    source, _, name = address.rpartition(":")
    if not source or not name.isidentifier():
        raise LoadingError(f"expected a {kind} as file.py:function or module:function, found {found(address)}")
    path = (folder or Path()) / source
    if source.endswith(".py") and not path.is_file():
        raise LoadingError(f"the {kind}'s file {path} doesn't exist")
    if source == _GIVEN:
        raise LoadingError(f"the {kind} {name} exists only in the program that made the scenario; put it in a file")
    path = path.absolute()
    try:
        module = _Importer(path.parent).load(path) if source.endswith(".py") else importlib.import_module(source)
    except (Exception, SystemExit) as error:
        raise LoadingError(f"the {kind} {address} cannot be loaded: {describe_error(error)}") from error
    function: Callable[..., Any] | None = getattr(module, name, None)
    if not callable(function):
        names = [key for key, value in vars(module).items() if inspect.isfunction(value)]
        raise LoadingError(f"{source} has no function {found(name)}{suggestion(name, names)}")
    return function


def address_of(function: Callable[..., Any]) -> str:
    """Return an address for a function. Only this process can load a function of a script, a notebook or a closure."""
    name = getattr(function, "__name__", "")
    module = sys.modules.get(function.__module__)
    if function.__module__ != "__main__" and getattr(module, name, None) is function:
        file = getattr(module, "__file__", None)
        if not file or getattr(module, "__package__", None):
            return f"{function.__module__}:{name}"
        # A second leading slash names the same file, and pathlib keeps it. So a later scenario that names the file
        # itself has another address, and gets the file executed anew.
        address = f"{Path(file).absolute()}:{name}".replace("/", "//", 1)
        _given_functions[address] = function
        return address
    address = f"{_GIVEN}:{name if name.isidentifier() else 'function'}"
    while _given_functions.setdefault(address, function) is not function:
        address += "_"
    return address


def takes_one_argument(function: Callable[..., Any]) -> bool:
    """Whether a function can be called with a single argument."""
    try:
        inspect.signature(function, annotation_format=Format.FORWARDREF).bind(None)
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


class _Importer:
    """A private set of one folder's modules. Their ``import`` statements come here, whenever they are executed."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._modules: dict[Path, ModuleType] = {}
        self._sources = cache(_sources)  # an import inside a function is executed at every call

    def load(self, source: Path) -> ModuleType:
        """Return the module of a file, or of a folder without ``__init__.py``. The first call executes the file."""
        if source in self._modules:
            return self._modules[source]
        # The name can't hide another module. Dataclasses look their module up in ``sys.modules``.
        name = f"{source.stem}@{zlib.crc32(bytes(source)):08x}"
        module = self._modules[source] = sys.modules[name] = ModuleType(name)
        vars(module).update(__file__=str(source), __builtins__=vars(builtins) | {"__import__": self._import})
        try:
            # Not through the import system, whose cached bytecode misses an edit within the same second.
            if source.is_file():
                exec(compile(source.read_bytes(), source, "exec"), vars(module))  # noqa: S102 (the user's own file)
        except BaseException:
            del self._modules[source]
            raise
        return module

    def _import(
        self,
        name: str,
        globals: Any = None,  # noqa: A002 - the signature of ``__import__``
        locals: Any = None,  # noqa: A002 - the signature of ``__import__``
        fromlist: Sequence[str] = (),
        level: int = 0,
    ) -> ModuleType:
        """The ``__import__`` of the user's modules: loads a sibling, and leaves any other module to Python."""
        parts = _absolute_name(self._folder, Path(globals["__file__"]), name, level) if level else name.split(".")
        sources = self._sources(self._folder, *parts)
        if not sources:
            return __import__(name, globals, locals, fromlist, level)
        if len(sources) < len(parts):
            raise ModuleNotFoundError(f"No module named {'.'.join(parts)!r}")
        module = self._load_nested(parts)
        if not fromlist:
            return self.load(sources[0])
        # In ``from package import member``, the member may be a module too.
        for member in getattr(module, "__all__", ()) if "*" in fromlist else fromlist:
            if not hasattr(module, member):
                self._load_nested([*parts, member])
        return module

    def _load_nested(self, parts: list[str]) -> ModuleType:
        """Load each module along a dotted name as an attribute of its package, and return the last module."""
        outermost, *inner = self._sources(self._folder, *parts)
        package = self.load(outermost)
        for part, source in zip(parts[1:], inner, strict=False):
            module = self.load(source)
            vars(package).setdefault(part, module)
            package = module
        return package


def copy_with_siblings(file: Path, target: Path) -> None:
    """Copy a file into the folder ``target``, with the siblings that it imports."""
    for source in with_siblings(file):
        copy = target / source.relative_to(file.parent)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, copy)


def with_siblings(file: Path) -> Iterator[Path]:
    """Yield a file, if it exists, and the siblings that it imports directly or indirectly. Runs no code."""
    folder = file.parent
    sources = [file]
    for source in filter(Path.is_file, sources):  # the list grows meanwhile
        yield source
        with suppress(SyntaxError):  # the run reports the error if it gets to that import
            for parts in _imported_names(folder, source):
                sources += [found for found in _sources(folder, *parts) if found not in sources]


def _imported_names(folder: Path, file: Path) -> Iterator[list[str]]:
    """Yield the parts of each dotted name that a file's ``import`` statements may load."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name.split(".") for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            parts = _absolute_name(folder, file, node.module or "", node.level)
            yield from ([*parts, alias.name] for alias in node.names)
            if node.names[0].name == "*":  # a package's ``__all__`` may name any of its modules
                yield from ([*parts, member.stem] for member in folder.joinpath(*parts).glob("*"))


def _absolute_name(folder: Path, file: Path, name: str, level: int) -> list[str]:
    """Return the parts of the dotted name that a file imports with ``level`` leading dots."""
    package = file.relative_to(folder).parts[:-level] if level else ()
    return [*package, *filter(None, name.split("."))]


def _sources(folder: Path, *parts: str) -> list[Path]:
    """Return the file or folder of each module along a dotted name, as far as they exist; empty unless it is a sibling."""
    sources = []
    for part in parts:
        candidates = (folder / part / "__init__.py", folder / f"{part}.py")
        folder /= part
        source = next(filter(Path.is_file, candidates), folder)
        if source in candidates or source.is_dir():
            sources.append(source)
    return sources if sources and _has_precedence(parts[0], sources[0]) else []


def _has_precedence(name: str, source: Path) -> bool:
    """Whether an import gets the sibling. A file hides only another module of the user's; a bare folder hides none."""
    if name in sys.stdlib_module_names:
        return False
    other = getattr(find_spec(name), "origin", None)
    return other is None or (source.is_file() and is_users(other))
