"""The catalogue: every bug can be planted in the nodes' present code, and says what it breaks."""

from annotationlib import Format, get_annotations
from collections.abc import Callable
from dataclasses import fields
from typing import get_args

import pytest

from nodes.config import Limits
from nodes.util.documents import check
from sim.errors import LaboratoryError
from sim.scenario.faults import Fault
from sim.scenario.schema import Scenario
from sim.scenario.virtual import Virtual
from sim.studies.explore.outcome import MAILBOX
from sim.studies.planted_bugs import CATALOGUE, SLO, PlantedBug, UnknownBug, find
from sim.studies.planted_bugs.planting import BUDGET_SEEDS_MAX, find_target
from tests.sim.studies.explore.scenarios import TINY

BUGS = pytest.mark.parametrize("bug", CATALOGUE, ids=lambda bug: bug.name)


@BUGS
def test_what_a_bug_replaces_exists_and_takes_the_same_arguments(bug: PlantedBug) -> None:
    """Renaming a function that a bug replaces, or one of its parameters, must fail here and not during an exploration."""
    for change in bug.changes:
        find_target(change)


def returned_type(function: Callable[..., object]) -> str:
    return get_annotations(function, format=Format.STRING)["return"]


@BUGS
def test_a_bug_drops_no_result_of_the_function_that_it_replaces(bug: PlantedBug) -> None:
    """A function that has gained a result would break its callers in another way than the bug intends."""
    for change in bug.changes:
        if returned_type(change.replacement) == "None":
            assert returned_type(find_target(change).function).endswith("None")


@BUGS
def test_a_bug_says_what_it_breaks_and_how_that_is_reported(bug: PlantedBug) -> None:
    """Needed when a bug isn't found."""
    assert bug.promise in {f"P{number}" for number in range(1, 17)} | {SLO, MAILBOX}
    assert 1 <= bug.budget_seeds <= BUDGET_SEEDS_MAX
    assert "Reported as " in bug.description
    assert all(
        change.address.startswith(("nodes.", "sim.worlds.virtual.strategies.built_in:")) for change in bug.changes
    )


def test_names_are_unique() -> None:
    """A bug is selected by its name."""
    assert len({bug.name for bug in CATALOGUE}) == len(CATALOGUE)


def test_every_promise_has_a_bug() -> None:
    """Without one, nothing shows that the promise is checked at all."""
    assert {bug.promise for bug in CATALOGUE} == {f"P{number}" for number in range(1, 17)} | {SLO, MAILBOX}


def test_a_bug_is_found_by_its_name() -> None:
    """An unknown name is an error that lists the existing ones."""
    assert [find(bug.name) for bug in CATALOGUE] == list(CATALOGUE)
    with pytest.raises(UnknownBug, match=r"no planted bug 'overlap'; there are .*overlap-by-one-ms") as raised:
        find("overlap")
    assert isinstance(raised.value, LaboratoryError)


@pytest.mark.parametrize("bug", [bug for bug in CATALOGUE if bug.settings], ids=lambda bug: bug.name)
def test_the_settings_of_a_bug_are_valid_and_give_way_to_the_scenarios_own(bug: PlantedBug) -> None:
    """So that ``--set`` still works with ``--planted``."""
    assert isinstance(check(Scenario, bug.provoked_in(TINY)), Scenario)
    virtual = bug.provoked_in(TINY | {"virtual": {"boot_s": 7}})["virtual"]
    assert virtual == bug.settings.get("virtual", {}) | {"boot_s": 7}


def test_what_a_bug_needs_of_a_run_exists() -> None:
    """``PlantedBug.scenario`` names kinds of faults, settings of ``virtual:``, limits, a line, a party and a flood."""
    kinds = {member.model_fields["kind"].annotation.__args__[0] for member in get_args(get_args(Fault)[0])}
    known = kinds | Virtual.model_fields.keys() | {field.name for field in fields(Limits)} | {"line", "party", "flood"}
    assert {hint for bug in CATALOGUE for hint in bug.scenario} <= known
