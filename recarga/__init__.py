"""Recarga's laboratory for scripts and notebooks.

::

    import recarga

    run = recarga.run("rush_hour", mode="model", set={"fleet.vehicles": 500})
    run.verdict                                     # "PASS"
    run.vehicles.groupby("outcome").size()          # a data frame: a row per vehicle
    run.report()                                    # the report, shown in a notebook

``docs/guides/use_python.md`` has more, ``docs/reference/tables.md`` the columns of the data frames.
"""

from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

TYPE_CHECKING = False  # typing's, whose import would take longer than everything else here
if TYPE_CHECKING:
    from recarga._capacity import Capacity as Capacity
    from recarga._capacity import capacity as capacity
    from recarga._comparison import Comparison as Comparison
    from recarga._comparison import compare as compare
    from recarga._errors import Error as Error
    from recarga._errors import ScenarioError as ScenarioError
    from recarga._finished_run import Run as Run
    from recarga._own_code import Attempt as Attempt
    from recarga._own_code import Car as Car
    from recarga._runs import open as open  # noqa: A004 - like gzip.open
    from recarga._runs import run as run
    from recarga._scenarios import Scenario as Scenario
    from recarga._scenarios import scenario as scenario
    from recarga._scenarios import scenarios as scenarios
    from recarga._sweeps import Sweep as Sweep
    from recarga._sweeps import sweep as sweep

_PLACES = {
    "Attempt": "_own_code",
    "Capacity": "_capacity",
    "Car": "_own_code",
    "Comparison": "_comparison",
    "Error": "_errors",
    "Run": "_finished_run",
    "Scenario": "_scenarios",
    "ScenarioError": "_errors",
    "Sweep": "_sweeps",
    "capacity": "_capacity",
    "compare": "_comparison",
    "open": "_runs",
    "run": "_runs",
    "scenario": "_scenarios",
    "scenarios": "_scenarios",
    "sweep": "_sweeps",
}
"""The module of every public name.

Modules are imported at first use, because importing the simulation takes half a second.
"""

__all__ = [
    "Attempt",
    "Capacity",
    "Car",
    "Comparison",
    "Error",
    "Run",
    "Scenario",
    "ScenarioError",
    "Sweep",
    "capacity",
    "compare",
    "open",
    "run",
    "scenario",
    "scenarios",
    "sweep",
]


def __getattr__(name: str) -> object:
    if name not in _PLACES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    found = globals()[name] = getattr(import_module(f"recarga.{_PLACES[name]}"), name)
    return found


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})


def _check_packages() -> None:
    """Raise ``ImportError`` if a module of the user's hides one of Recarga's packages, which lie beside this package."""
    home = Path(__file__).parent.parent
    for name in ("sim", "nodes"):
        spec = find_spec(name)
        if spec is not None and spec.origin is not None and Path(spec.origin).parent.parent != home:
            raise ImportError(f"the name of {spec.origin} is in the way of Recarga's package '{name}'; rename yours")


_check_packages()
