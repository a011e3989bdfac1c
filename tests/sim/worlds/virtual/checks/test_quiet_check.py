"""Each finding of the check of quiet nodes appears for its fault."""

from dataclasses import fields

import pytest

from nodes.domain.point import NodeContext, Point
from nodes.errors import StoreUnreadable
from nodes.ports import Recovered
from sim.runs import virtual_run
from sim.studies.explore.one_seed import play
from sim.studies.explore.task import Task
from sim.worlds.virtual.checks.quiet_check import check_quiet_nodes
from sim.worlds.virtual.checks.restart_check import MAY_DIFFER

SCENARIO = {
    "name": "quiet",
    "time": {"duration_s": 5, "drain_s": 5},
    "network": {"nodes": 2, "points_per_node": 1},
    "fleet": {"vehicles": 6},
    "virtual": {"shuffle": True},
}


async def fail():
    raise StoreUnreadable("db", "no connection")


def forget_keys(cache):
    cache._recent.clear()
    cache._known.clear()


DAMAGES = {
    "still counts 1 undecided requests": lambda host: host.node.actor._services.undecided.add(None),
    "would change points['server1.p1'].fault from 'x' to None": lambda host: setattr(
        host.node.actor.points()[0], "fault", "x"
    ),
    "would change holdings['ana'] from {} to None": lambda host: host.node.actor.context.holdings.update(ana={}),
    "would change line['w1'] from 'x' to None": lambda host: host.node.actor.context.line.entries.update(w1="x"),
    "would change catalog.company from 'x' to None": lambda host: setattr(host.node.actor.tariffs, "company", "x"),
    "would recall the response under the key": lambda host: forget_keys(host.node.actor.idempotency_cache),
    "looks for server2 at http://old": lambda host: setattr(host.node.view.nodes["server2"], "url", "http://old"),
    "task mail has failed": lambda host: host.node.supervisor.once("mail", host.tasks.around("mail", fail)),
}


@pytest.mark.parametrize("finding", DAMAGES)
def test_a_damaged_node_is_found(monkeypatch, finding):
    async def damage_and_check(hosts):
        if (task := DAMAGES[finding](hosts["server1"])) is not None:
            await task
        await check_quiet_nodes(hosts)

    monkeypatch.setattr(virtual_run, "check_quiet_nodes", damage_and_check)
    assert finding in play(Task(1, SCENARIO, swarm=False)).mistake.text


def test_each_recovered_field_is_compared_or_has_a_reason():
    compared_by_name = {"ver", "points", "keys", "catalog", "loaded", "tariffs", "holdings", "line", "context"}
    others = {field.name for field in (*fields(Recovered), *fields(NodeContext))}
    others |= {field.name for field in fields(Point) if not field.compare}
    assert others - compared_by_name <= MAY_DIFFER.keys()


def test_a_double_booking_that_is_still_in_force_is_left_to_the_audit():
    racing = {
        "time": {"duration_s": 5, "drain_s": 0},
        "network": {"nodes": 1, "points_per_node": 1, "strategy": "none"},
        "fleet": {"crowds": [{"drivers": 5, "at_s": 1}]},
        "client": {"retries_max": 0},
        "faults": [{"kind": "crash", "node": "server1", "at_s": 1.012, "for_s": 4}],  # before the winners can cancel
    }
    outcome = play(Task(1, SCENARIO | racing, swarm=False))
    assert outcome.mistake is None
    assert outcome.violations[0].promise == "P1"
