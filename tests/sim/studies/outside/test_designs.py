"""A server of any ordinary design passes, and none passes with a lock removed or a step broken.

``SERVER_DESIGNS`` is the number of drawn designs; 1152 plays all. ``SERVER_DESIGN_SEED`` draws other points and adapters.
"""

import os
from itertools import islice, product
from random import Random

import pytest

from sim.errors import TargetError
from sim.studies.outside.checks import SAME_ID, Check
from sim.studies.outside.further import CROWDS_PER_SPREAD, FurtherCrowds
from tests.sim.studies.outside.designs import SWITCHES, Design, DesignedHalls

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("SERVER_DESIGN_SEED", "1"))


def drawn_designs():
    rng = Random(SEED)
    designs = [
        Design(*choice, places=rng.randint(1, 3), fixed_points=rng.choice((0, 12)), keeps_records=rng.random() < 0.5)
        for choice in product(*SWITCHES.values())
    ]
    rng.shuffle(designs)
    return designs[: int(os.environ.get("SERVER_DESIGNS", "2"))]


DESIGNS = [
    Design("reused", keeps_records=True),
    Design("reused", empty_list=404, sends_seats=True),
    Design("per-point", quota="replaces", places=2),
    Design("random", "soft", quota="one-in-all", fixed_points=12),
    Design("reused", cancellation="idempotent", move="new-id", quota="five-in-all", places=2),
    Design(cancellation="idempotent", move="new-id", quota="once-per-point", fixed_points=12, keeps_records=True),
    *drawn_designs(),
]


def case(design, *arguments):
    """Return a test's parameters. A design with moves is slow, because a run plays each kind of window."""
    return pytest.param(design, *arguments, marks=[pytest.mark.slow] if design.move else [])


FAULTS = [(design, *fault) for design in DESIGNS for fault in design.faults()]
MISSING_LOCKS = [case(design, step) for design, step, defect in FAULTS if defect == "no-lock"]
BROKEN_STEPS = [case(design, step, defect) for design, step, defect in FAULTS if defect != "no-lock"]


def verdicts(report):
    return {check.promise: check.verdict for check in report.checks}


@pytest.mark.parametrize("churn_s", [0, pytest.param(0.2, marks=pytest.mark.slow)])
@pytest.mark.parametrize("design", [case(design) for design in DESIGNS], ids=str)
@pytest.mark.nightly_but_one_in(3)
async def test_a_correct_server_passes_and_keeps_no_booking(run, design, churn_s):
    halls = DesignedHalls(design)
    report = await run(halls, seed=SEED, churn_s=churn_s)
    assert report.verdict == "PASS", report.sentence
    assert verdicts(report)[Check.REPEATED] == verdicts(report)[Check.FREED] == "PASS"
    assert "one cancellation sent twice" in report.sentence
    assert not halls.bookings
    assert all("each account" in warning for warning in report.warnings)


@pytest.mark.parametrize("quota", ["one-at-a-time", "replaces"])
async def test_a_driver_whose_booking_stays_gets_a_new_account(run, quota):
    halls = DesignedHalls(Design(quota=quota, has_cancel=False))
    report = await run(halls, crowd=2, points=8)
    assert report.verdict == "PASS", report.sentence
    assert report.races[0].played == 8
    assert {booking["hall"] for booking in halls.bookings.values()} == set(halls.places)


@pytest.mark.parametrize("design", [design for design in DESIGNS if design.ids != "per-point"], ids=str)
async def test_a_server_that_gives_one_id_to_two_live_bookings_fails(run, design):
    halls = DesignedHalls(design, shares_ids_after=0)
    report = await run(halls, seed=SEED)
    assert (halls.shared_ids, report.verdict) == (1, "FAIL"), report.sentence
    if report.sentence.startswith("Same id"):
        assert "The id comes from" in report.violations[0].cause


@pytest.mark.parametrize("cancellation", SWITCHES["cancellation"])
async def test_ids_that_count_within_each_account_pass_with_a_warning(run, cancellation):
    halls = DesignedHalls(Design("per-account", cancellation=cancellation, quota="one-in-all"))
    report = await run(halls, seed=SEED)
    assert report.verdict == "PASS", report.sentence
    assert any("looks an id up within each account" in warning for warning in report.warnings)
    assert not halls.bookings


@pytest.mark.parametrize("quota", [None, "replaces"], ids=["without accounts", "with tokens that the server ignores"])
@pytest.mark.parametrize("fixed_points", [0, 12])
async def test_ids_that_count_the_live_bookings_fail(run, quota, fixed_points):
    class CountingHalls(DesignedHalls):
        def _new_key(self, booking):
            key = super()._new_key(booking)
            self._shown_ids[key] = len(self.bookings) + 1
            return key

    halls = CountingHalls(Design(quota=quota, fixed_points=fixed_points))
    report = await run(halls, seed=SEED)
    assert (report.verdict, report.sentence) == ("FAIL", SAME_ID)
    assert not halls.bookings


@pytest.mark.parametrize("fixed_points", [0, 12])
async def test_an_id_that_is_shared_once_and_late_in_the_budget_fails(run, monkeypatch, fixed_points):
    """The fault begins with the further races, which end after their second crowd over different points."""
    halls = DesignedHalls(Design(quota="replaces", fixed_points=fixed_points))
    further_races = FurtherCrowds.races

    def races(further, ways):
        halls._shares_ids_after = 0
        return islice(further_races(further, ways), 2 * (CROWDS_PER_SPREAD + 1))

    monkeypatch.setattr(FurtherCrowds, "races", races)
    monkeypatch.setattr("sim.studies.outside.run._PAIRS_SHARE", 0)
    report = await run(halls, budget_s=30)
    assert verdicts(report)[Check.KEPT] == "FAIL", report.sentence


@pytest.mark.parametrize(("design", "step"), MISSING_LOCKS, ids=str)
async def test_a_server_without_one_of_its_locks_fails(run, design, step):
    report = await run(DesignedHalls(design, (step, "no-lock")), seed=SEED)
    assert report.verdict == "FAIL", report.sentence
    assert {"book": "Double booking", "cancel": "cancellation", "move": "move"}[step] in report.sentence


@pytest.mark.parametrize(("design", "step", "status"), BROKEN_STEPS, ids=str)
@pytest.mark.nightly_but_one_in(4)
async def test_a_server_with_a_broken_step_does_not_pass(run, design, step, status):
    halls = DesignedHalls(design, (step, status))
    if step == "cancel":
        with pytest.raises(TargetError, match=str(status)):
            await run(halls, seed=SEED)
        return
    report = await run(halls, seed=SEED)
    if (step, status) == ("rebook", 404):
        assert verdicts(report)[Check.FREED] == "FAIL", report.sentence
        return
    assert report.verdict == "INVALID", report.sentence
    assert f" {status}" in report.sentence
    assert not [races for races in report.races if step in races.kind]
    assert (verdicts(report)[Check.FREED] == "PASS") == (step != "rebook")
