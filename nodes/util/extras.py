"""The command that installs an optional part of Recarga."""

import re
import shlex
import sys
from functools import cache
from importlib.util import find_spec
from pathlib import Path


@cache
def install_command(extra: str) -> str:
    """Return a shell command that installs an extra for the running Python.

    The command never names ``recarga``: the project isn't on PyPI, where anybody may take the name.
    """
    packages = _packages_of(extra) or [f"{Path(__file__).parents[2]}[{extra}]"]
    if find_spec("pip") is None:  # uv makes environments without it
        return shlex.join(["uv", "pip", "install", "--python", sys.executable, *packages])
    return shlex.join([sys.executable, "-m", "pip", "install", *packages])


def _packages_of(extra: str) -> list[str]:
    """Return the requirements of an extra. The list is empty in a source tree that isn't installed."""
    from importlib.metadata import PackageNotFoundError, requires  # slow to import, and rarely needed

    try:
        requirements = requires("recarga") or []
    except PackageNotFoundError:
        return []
    matches = (re.fullmatch(rf"(.+?) *; extra == ['\"]{extra}['\"]", line) for line in requirements)
    return [match[1] for match in matches if match]
