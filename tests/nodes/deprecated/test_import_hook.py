"""Old paths work in every way that Python offers to use a module."""

import pickle
import runpy
import subprocess
import sys
from importlib import import_module
from unittest import mock

import pytest

from nodes.actors import node_actor
from nodes.domain.trips import trip

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated. .*:DeprecationWarning")


def test_a_module_is_reached_through_its_packages():
    import nodes.actors.server
    import nodes.gossip

    assert nodes.actors.server.Server is node_actor.NodeActor
    assert nodes.gossip.ledger.Ledger is import_module("nodes.cluster.gossip.replication").ReplicationEndpoint


@pytest.mark.slow
def test_a_module_is_reached_that_only_another_import_had_loaded():
    program = "import nodes.actors; print(nodes.actors.alarms.Alarms.__name__, nodes.tidings.Tidings.__name__)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert done.stdout == "PointTimers PingPayload\n", done.stderr


def test_a_module_of_a_moved_package_has_its_old_names_although_the_present_package_has_one_of_that_name():
    import_module("nodes.cluster.peers.http_peers")
    from nodes.peers import http_peers

    assert http_peers.__name__ == "nodes.peers.http_peers"


@pytest.mark.parametrize(
    ("old", "module", "name"),
    [
        ("nodes.actors.server.Server", node_actor, "NodeActor"),
        ("nodes.domain.trip.stops_in_order", trip, "first_overlap"),
    ],
)
def test_a_patch_by_the_old_path_has_its_effect_and_is_undone(old: str, module: object, name: str):
    original = getattr(module, name)
    with mock.patch(old) as replacement:
        assert getattr(module, name) is replacement
    assert getattr(module, name) is original
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(old, "replaced")
        assert getattr(module, name) == "replaced"
    assert getattr(module, name) is original


def test_a_pickle_finds_its_class_by_the_old_path():
    written = b"cnodes.documents.positions\nMark\n(I3\nI7\ntR."
    assert pickle.loads(written) == import_module("nodes.documents.parsing").Mark(3, 7)


@pytest.mark.parametrize(
    ("module", "beginning"),
    [
        ("nodes.asyncapi", '{\n  "asyncapi"'),
        ("nodes.problems", "# Problem"),
        ("nodes.store.sqlite.schema", "CREATE TABLE"),
    ],
)
@pytest.mark.filterwarnings("ignore:.* found in sys.modules:RuntimeWarning")
def test_a_moved_module_runs_as_a_program(module: str, beginning: str, capfd: pytest.CaptureFixture[str]):
    runpy.run_module(module, run_name="__main__")
    assert capfd.readouterr().out.startswith(beginning)


def test_peers_in_virtual_time_may_have_their_old_members():
    from sim.worlds.virtual.peers import VirtualPeers, VirtualTarget

    first, second = (type("Host", (), {"door": "door"})() for _ in range(2))
    VirtualTarget({"server1": first}, None, None, repeat_share=0)
    assert first.adapter == "door"
    peers = VirtualPeers("server2", None, {"http://server1": second}.get, requests_max=1)
    assert peers._find("http://server1").adapter == "door"
    assert peers._find("http://nobody") is None
