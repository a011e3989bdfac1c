"""Code that only programs for version 0.1.0 use, by the paths and with the results of that version."""

import subprocess
import sys
from pathlib import Path

import pytest

from sim.report.build import build_report
from tests.sim.report.sample_runs import made

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated. .*:DeprecationWarning")


@pytest.mark.slow
def test_parts_of_captions(tmp_path: Path):
    from sim.report.figures.demand_figure import Strip

    from sim.report.captions import booking_nouns, contended_points, strips_words

    run, promises = made("ordinary")
    report = build_report(run.write(tmp_path / "run"), promises)
    assert booking_nouns(report) == "reservations"
    [first] = contended_points(report, 1)
    assert first.demand.refused == max(point.demand.refused for point in report.points)
    assert strips_words([Strip("timeouts", [1], "red"), Strip("retries", [2], "blue")]) == "timeouts and retries"


def test_the_groups_of_planted_bugs_have_bugs_of_the_catalogue():
    from sim.audit.planted_bugs import CATALOGUE, edited_sources
    from sim.audit.planted_bugs.books import BOOKS

    from sim.deprecated import bug_groups

    assert (BOOKS[0].name, BOOKS[0].modules) == ("cost-off-by-one", ("nodes.domain.amounts",))
    groups = [group for name, group in vars(bug_groups).items() if name.isupper()]
    assert all(group and set(group) <= set(CATALOGUE) for group in groups)
    with pytest.raises(AttributeError, match="cost-off-by-one has no edits: it replaces functions"):
        edited_sources(BOOKS[0])


def test_an_edit_of_source_lines_must_match_once_and_come_before_the_import():
    from sim.audit.planted_bugs import Edit, EditMissed, PlantedBug, TooLate, edited_sources, plant
    from sim.audit.planted_bugs.planting import edited, source_path

    assert edited("a + b", [Edit("module", "+", "-")]) == "a - b"
    assert source_path("nodes.actors.server").name == "node_actor.py"
    bug = PlantedBug("mine", "P9", 20, story="Wrong.", edits=(Edit("nodes.config", "not there", ""),))
    assert (bug.modules, bug.edits[0].old) == (("nodes.config",), "not there")
    with pytest.raises(EditMissed, match="0 times"):
        edited_sources(bug)
    with pytest.raises(TooLate, match=r"has imported nodes\.config already"):
        plant(bug)


_PLANTS = """
from sim.audit.planted_bugs import Edit, PlantedBug, find, plant
plant(PlantedBug("mine", "P9", 20, "Ten cents more.", (Edit("nodes.domain.tariff", "+ 500) // 1000", "+ 10500) // 1000"),)))
plant(find("cost-off-by-one"))
from nodes.domain.amounts import cost_minor
print(cost_minor(1_000, 189))
"""


@pytest.mark.slow
def test_a_program_plants_its_own_edit_and_a_bug_of_the_catalogue():
    done = subprocess.run([sys.executable, "-c", _PLANTS], capture_output=True, text=True, check=False)
    assert done.stdout == "200\n", done.stderr


@pytest.mark.slow
def test_replaced_code_is_still_found_under_nodes_by_a_program_that_has_not_imported_sim():
    program = "from nodes.deprecated.source_edits import Edit; print(Edit.__module__)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert done.stdout == "sim.deprecated.source_edits\n", done.stderr
