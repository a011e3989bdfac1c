"""The operator: changes prices, takes points out of service, and puts all of them back."""

from collections import Counter
from random import Random

from simpy.events import Event

from nodes.domain.commands import ChangePoint, ClearFault, ReportFault
from nodes.requests.request import Request
from sim.fleet.background.operator import Operator
from sim.fleet.client.target import NoResponseError
from tests.sim.fleet.scripted_city import Reply, ScriptedCity

UNTIL_S = 20_000.0


def operated(city: ScriptedCity, *, per_hour: float = 60, restores: bool = False) -> None:
    """Run the operator to its end; then, with ``restores``, put all points back into service."""
    operator = Operator(city.client, Random(1), per_hour=per_hour, until_s=UNTIL_S)
    process: Event = city.environment.process(operator.run())
    city.environment.run(process)
    if restores:
        city.target.asked.clear()
        city.environment.run(city.environment.process(operator.restore_points()))


def out_of_service(city: ScriptedCity) -> set[tuple[str, str]]:
    """Return the points that are still out of service, with the kind of outage."""
    left: set[tuple[str, str]] = set()
    for _, request in city.target.asked:
        match request.action:
            case ChangePoint(maintenance=True):
                left.add((request.point_id, "maintenance"))
            case ChangePoint(maintenance=False):
                left.discard((request.point_id, "maintenance"))
            case ReportFault():
                left.add((request.point_id, "fault"))
            case ClearFault():
                left.discard((request.point_id, "fault"))
    return left


def test_every_kind_of_change_is_made_and_every_outage_ended() -> None:
    """The audit would take a point that is left out of service for a stuck one."""
    city = ScriptedCity()
    operated(city)
    prices = [request for _, request in city.asked(ChangePoint) if request.action.price_per_kwh_minor is not None]  # type: ignore[union-attr] # asked for by its kind
    assert len(prices) > 5
    assert len(city.asked(ReportFault)) == len(city.asked(ClearFault)) > 5
    assert len(city.asked(ChangePoint)) > len(prices) + 10, "maintenance begins and ends"
    assert out_of_service(city) == set()
    assert {node for node, _ in city.target.asked} == set(city.client.city.node_ids)
    invoked = [line for line in city.lines if line["type"] == "invoke"]
    assert {line["f"] for line in invoked} == {"operate"}
    assert len({line["process"] for line in invoked}) == len(invoked)
    assert len({line["key"] for line in invoked}) == len(invoked)


def test_requests_without_an_answer_are_repeated_under_their_key() -> None:
    """Otherwise a point could stay out of service."""
    heard: Counter[str] = Counter()

    def script(_: str, request: Request) -> Reply | None:
        assert request.key is not None
        heard[request.key] += 1
        return NoResponseError("timeout") if heard[request.key] < 3 else None

    city = ScriptedCity(script)
    operated(city)
    assert set(heard.values()) == {3}
    assert out_of_service(city) == set()
    assert not city.client.unknown
    processes = [line["process"] for line in city.lines if line["type"] == "invoke"]
    assert len(set(processes)) == len(processes), "a process whose outcome is unknown must never ask again"


def test_all_points_are_put_back_into_service_once_more_in_the_end() -> None:
    """A delayed duplicate may have taken one out again."""
    city = ScriptedCity()
    operated(city, restores=True)
    ends = [request.action for _, request in city.target.asked]
    assert ends
    assert all(isinstance(action, ClearFault) or action == ChangePoint(maintenance=False) for action in ends)
    assert len({(request.point_id, type(request.action)) for _, request in city.target.asked}) == len(ends)


def test_without_a_rate_it_does_nothing() -> None:
    """The default."""
    city = ScriptedCity()
    operated(city, per_hour=0, restores=True)
    assert city.target.asked == []
