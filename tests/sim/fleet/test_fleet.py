"""Which vehicles of a scenario take part."""

from nodes.util.documents import check
from sim.fleet.fleet import Fleet
from sim.scenario.schema import Scenario


def fleet(**members: object) -> Fleet:
    data = {"name": "few", "time": {"duration_s": 600}, "fleet": {"vehicles": 30, **members}}
    scenario = check(Scenario, data)
    assert isinstance(scenario, Scenario), scenario
    return Fleet(scenario)


def test_selected_vehicles_keep_their_plans() -> None:
    """The shrinker leaves vehicles out. If the others changed, the failure might disappear."""
    whole = fleet()
    some = fleet(only=[17, 3, 9])
    assert [plan for plan in whole._plans() if plan.vehicle in (3, 9, 17)] == list(some._plans())
    assert (whole.size, some.size) == (30, 3)


def test_leaving_out_vehicles_keeps_the_numbering() -> None:
    """Renewed process numbers must not collide with those of other vehicles."""
    assert fleet(only=[2]).numbers == fleet().numbers == 30


def test_all_vehicles_may_be_left_out() -> None:
    """The shrinker tries this first."""
    nobody = fleet(only=[])
    assert (nobody.size, list(nobody._plans())) == (0, [])
