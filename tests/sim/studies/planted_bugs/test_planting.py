"""Planting a bug replaces functions in one process, in every module that uses them."""

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from sim.studies.planted_bugs import Change, PlantingError
from sim.studies.planted_bugs.planting import find_target

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[4]


def printed(program: str) -> str:
    """Run a program in a process of its own, which ends with its planted bugs. Return its output."""
    done = subprocess.run([sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def plant(name: str) -> str:
    return f"from sim.studies.planted_bugs import find, plant\nplant(find({name!r}))\n"


def test_importing_the_catalogue_imports_none_of_the_modules_that_bugs_are_in() -> None:
    """An address that no longer exists must not break explorations without planted bugs."""
    program = """
import sys
from sim.studies.planted_bugs import CATALOGUE
modules = {change.address.partition(":")[0] for bug in CATALOGUE for change in bug.changes}
print(len(modules) > 10, sorted(modules & sys.modules.keys()))
"""
    assert printed(program) == "True []"


@pytest.mark.parametrize("imported", ["", "import nodes.domain.charging_rules\n"], ids=["later", "before"])
def test_modules_that_import_a_function_by_name_get_the_bug_too(imported: str) -> None:
    """Imported before or after the planting. Other processes don't have the bug."""
    show = (
        "from nodes.domain import amounts, charging_rules\n"
        "print(amounts.cost_minor(1000, 100), charging_rules.cost_minor(1000, 100))"
    )
    assert printed(imported + plant("cost-off-by-one") + show) == "101 101"
    assert printed(show) == "100 100"


def test_every_change_of_a_bug_is_made() -> None:
    """Here two methods and a class method."""
    show = """
from nodes.domain.calendar import Calendar, Entry
calendar = Calendar.from_sorted([Entry(0, 10, "a"), Entry(9, 20, "b")])
print(len(calendar), calendar.conflict(19, 30), calendar.next_free(0, 5).start_ms)
"""
    assert printed(plant("overlap-by-one-ms") + show) == "2 None 19"


def replacement(original: Callable[..., Any], energy_wh: int) -> int:
    return int(original(energy_wh, 0))


@pytest.mark.parametrize(
    ("address", "message"),
    [
        ("nodes.gone:cost_minor", "nodes.gone:cost_minor does not exist; adapt"),
        ("nodes.domain.amounts:gone", "nodes.domain.amounts:gone does not exist; adapt"),
        ("nodes.domain.calendar:Gone.add", "nodes.domain.calendar:Gone.add does not exist; adapt"),
        ("nodes.domain.amounts:MS_PER_HOUR", "nodes.domain.amounts:MS_PER_HOUR is not a function"),
        (
            "nodes.domain.amounts:cost_minor",
            r"takes \(energy_wh, price_per_kwh_minor\) and its replacement \(energy_wh\)",
        ),
    ],
)
def test_an_address_that_does_not_fit_is_an_error_that_names_it(address: str, message: str) -> None:
    """Otherwise the bug would count as not found."""
    with pytest.raises(PlantingError, match=message):
        find_target(Change(address, replacement))
