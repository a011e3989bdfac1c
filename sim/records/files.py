"""JSON and other result files: written atomically, read with a check of their ``schema_version``."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import orjson
from pydantic import ValidationError

from nodes.util.files import replacing
from sim.errors import LaboratoryError


def replace_file(path: Path, content: bytes, error: type[LaboratoryError]) -> None:
    """Write a file atomically, through a temporary file. Raises ``error``, naming file and cause."""
    try:
        with replacing(path) as written:
            written.write_bytes(content)
    except OSError as failure:
        raise error(f"{path}: cannot be written: {failure.strerror}") from failure


def read_versioned[T](
    path: Path, version: int, read: Callable[[Any], T], error: type[LaboratoryError], advice: str = ""
) -> T:
    """Read a JSON file whose ``schema_version`` must be ``version``, and return the data as converted by ``read``.

    Raises ``error`` with a single line that names file, place and problem. ``advice`` is added if the version differs.
    """
    try:
        data = orjson.loads(path.read_bytes())
    except OSError as failure:
        raise error(f"{path}: cannot be read: {failure.strerror}") from failure
    except orjson.JSONDecodeError as failure:
        raise error(f"{path}: not valid JSON ({failure}); the file may be truncated") from failure
    found = data.get("schema_version") if isinstance(data, dict) else None
    if found != version:
        raise error(f"{path}: has schema_version {found}; this version reads {version}{advice}")
    try:
        return read(data)
    except ValidationError as failure:
        first = failure.errors()[0]
        where = ".".join(str(part) for part in first["loc"])
        raise error(f"{path}: {where}: {first['msg']}") from failure


def run_mark(folder: Path) -> Path:
    """Return the file with which a run marks its folder. All results in a marked folder are Recarga's own."""
    return folder / "nodes" / ".run"
