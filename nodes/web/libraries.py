"""The browser's libraries, which the build hook ``hatch_build.py`` downloads during the installation."""

import shlex
import sys
from pathlib import Path

from nodes.errors import ConfigError

_FOLDER = Path(__file__).parent / "static" / "vendor"
_SCRIPTS = ("mqtt/mqtt.esm.js", "preact/preact.mjs", "uplot/uPlot.iife.min.js")


def require_libraries() -> None:
    """Raise ``ConfigError`` if a library is missing, as in a checkout that was updated but not installed again.

    Commands that serve or write pages call this check before they begin.
    """
    if all((_FOLDER / script).is_file() for script in _SCRIPTS):
        return
    command = shlex.join([sys.executable, str(Path(__file__).parents[2] / "hatch_build.py")])
    raise ConfigError(
        f"the browser's libraries are missing in {_FOLDER}. Install Recarga again, or download them with: {command}"
    )
