"""Reads ``--keep-history`` and ``--archive``."""

import re
from pathlib import Path

from nodes.errors import ConfigError

_DAY_S = 86_400
_UNITS_S = {"s": 1, "h": 3_600, "d": _DAY_S, "w": 7 * _DAY_S, "y": 365 * _DAY_S}
"""Without ``m``, which some read as minutes and some as months."""
_KEEP_S_MAX = 1_000 * _UNITS_S["y"]


def parse_keep_history(text: str, *, may_be_short: bool = False) -> int:
    """Return a time such as ``400d`` in seconds. ``may_be_short``: in the laboratory. Raises ``ConfigError``."""
    match = re.fullmatch(r"([0-9]{1,12}) ?([shdwy])", text.strip().lower())
    if match is None:
        raise ConfigError(f"--keep-history: expected a whole number and h, d, w or y, such as 400d, got {text[:100]!r}")
    keep_s = int(match[1]) * _UNITS_S[match[2]]
    if not (1 if may_be_short else _DAY_S) <= keep_s <= _KEEP_S_MAX:
        raise ConfigError(
            f"--keep-history: expected 1d to 1000y, got {text!r}. To keep everything, leave the option out"
        )
    return keep_s


def archive_folder(archive: Path | None, data: Path | None) -> Path:
    """Return the archive's folder. ``data``: that of SQLite; None with PostgreSQL. Raises ``ConfigError``."""
    if archive is not None:
        return archive.absolute()
    if data is None:
        raise ConfigError("--keep-history with --database-url needs --archive: a folder that outlasts this process")
    return data.absolute() / "archive"
