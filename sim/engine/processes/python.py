"""Command line and environment of the Python processes that the simulator starts.

The processes run with ``-P``, which keeps the current folder off ``sys.path``: a file ``json.py`` there would replace
the standard library's module.
"""

import os
import sys
from pathlib import Path

from sim.engine.processes.variables import harmless_environment

_ROOT = str(Path(__file__).parents[3])
"""The folder of the packages ``nodes`` and ``sim``."""


def usable_cores() -> int:
    """Return the number of cores that this process may use. A container or ``taskset`` can allow fewer than the machine has."""
    return os.process_cpu_count() or 1


def module_command(module: str, *arguments: str, python: str = sys.executable) -> list[str]:
    """Return the command that runs one of our modules."""
    return [python, "-P", "-m", module, *arguments]


def child_environment(python: str = sys.executable) -> dict[str, str]:
    """Return ``harmless_environment``, extended if the interpreter would not find our packages with ``-P``.

    The extension is needed for another interpreter, and where the packages are not installed. In the second case
    ``python -m sim`` has found the packages in the current folder, the first entry of ``sys.path``.
    """
    environment = harmless_environment()
    if python != sys.executable or _ROOT not in sys.path[1:]:
        environment["PYTHONPATH"] = os.pathsep.join(filter(None, (_ROOT, environment.get("PYTHONPATH"))))
    return environment
