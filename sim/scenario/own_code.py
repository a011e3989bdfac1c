"""The keys of a scenario that name a user's own code. Nothing here runs that code."""

from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

from pydantic import AfterValidator, Field

_PLACES = (
    ("network", "strategy"),
    ("network", "power", "scheduler"),
    ("network", "sites", "*", "power", "scheduler"),
    ("fleet", "classes", "*", "behaviour"),
    ("checks", "*"),
)
"""The paths of these keys. A star stands for each item of a list."""


def is_own_code(text: str) -> bool:
    """Whether a text is an address, ``file.py:function`` or ``module:function``, rather than a built-in name."""
    source, _, name = text.rpartition(":")
    return bool(source) and name.isidentifier()


def _checked(text: str) -> str:
    if not is_own_code(text):
        raise ValueError("expected a function of yours, as file.py:function or module:function")
    return text


OwnCode = Annotated[str, Field(max_length=4_096), AfterValidator(_checked)]
"""The address of a user's function."""


def with_code_files(data: dict[str, Any], change: Callable[[Path], Path]) -> dict[str, Any]:
    """Return a scenario's plain data with ``change`` applied to the file in each address of a user's function."""

    def changed(value: Any, keys: tuple[str, ...]) -> Any:
        if not keys:
            file, _, name = value.rpartition(":") if isinstance(value, str) else ("", "", "")
            return f"{change(Path(file))}:{name}" if file.endswith(".py") else value
        if keys[0] == "*" and isinstance(value, list):
            return [changed(item, keys[1:]) for item in value]
        if isinstance(value, dict) and keys[0] in value:
            return value | {keys[0]: changed(value[keys[0]], keys[1:])}
        return value

    for place in _PLACES:
        data = changed(data, place)
    return data


def code_files(data: dict[str, Any]) -> list[Path]:
    """Return the files of the user's own code that a scenario's plain data names."""
    files: dict[Path, Path] = {}
    with_code_files(data, lambda file: files.setdefault(file, file))
    return list(files)
