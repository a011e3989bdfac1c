"""What a broker refuses is logged once, shown to operators, and cleared when the cause is gone."""

import logging
import signal
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from nodes.clients.objects import KnownNode
from nodes.clients.output import Localizer
from nodes.cluster.gossip import broker_refusals, mqtt
from nodes.cluster.gossip.broker_refusals import RefusalTracker
from nodes.cluster.gossip.embedded_broker import EmbeddedBroker
from nodes.config import Limits
from nodes.ports import Message
from sim.worlds.process import free_port
from tests.nodes.brokers import new_broker
from tests.nodes.contracts.bus_worlds import LiveBusWorld
from tests.nodes.running import Client, running_node
from tests.support.metrics import metrics
from tests.support.tcp_server import tcp_server
from tests.support.waiting import until

LIMITS = Limits(broker_retry_ms=(10, 40))
FINE = {"connected": True, "refused": None, "detail": None}


@pytest.fixture(autouse=True)
def _quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mqtt, "_KEEPALIVE_S", 2)


@pytest.fixture
async def broker() -> AsyncIterator[Any]:
    """Have amqtt, whose decisions the tests replace."""
    embedded = EmbeddedBroker("127.0.0.1", port := free_port())
    await embedded.start()
    embedded._broker.url = f"mqtt://me:s3cret@127.0.0.1:{port}"
    yield embedded._broker
    await embedded.stop()


async def shown(client: Client) -> tuple[Any, list[str]]:
    """Return the broker's state in ``/v1/nodes``, and the refusals in the metrics."""
    samples = await metrics(client)
    refused = [name.rpartition("=")[2] for name, value in samples.items() if "broker_refused" in name and value]
    return (await client.get("/v1/nodes")).body["items"][0]["broker"], refused


def warnings(caplog: pytest.LogCaptureFixture) -> list[str]:
    own = [each for each in caplog.records if each.name == broker_refusals.__name__]
    return [each.getMessage() for each in own if each.levelno >= logging.WARNING]


async def test_a_refused_login(broker: Any, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    attempts = []

    async def refuse(*_: object) -> bool:
        attempts.append(1)
        return False

    broker._authenticate = refuse
    async with running_node(tmp_path, limits=LIMITS, broker=broker.url) as client:
        await until(lambda: len(attempts) > 5)
        assert await shown(client) == ({"connected": False, "refused": "login", "detail": "not authorized"}, ["login"])
        known = KnownNode.read((await client.get("/v1/nodes")).body["items"][0])
        assert Localizer("en").reason(known) == "the message broker refuses its login (not authorized)"
        del broker._authenticate
        await until(lambda: client.node.view.is_connected)
        assert await shown(client) == (FINE, [])
    refused, over = warnings(caplog)
    assert (broker_refusals.__name__, logging.ERROR, refused) in caplog.record_tuples
    assert "refuses the login (not authorized): check the user and password" in refused
    assert over.endswith("the connection works now")
    assert "s3cret" not in caplog.text


@pytest.mark.slow
async def test_a_refused_subscription(broker: Any, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """The node still publishes, and knows that its view is stale."""
    attempts = []
    subscribe = broker.add_subscription

    async def refuse(subscription: tuple[str, int], session: object) -> Any:
        if not subscription[0].endswith("/digest"):
            return await subscribe(subscription, session)
        attempts.append(1)
        return 0x80

    broker.add_subscription = refuse
    async with running_node(tmp_path, limits=LIMITS, broker=broker.url) as client:
        await until(lambda: len(attempts) > 1 and "recarga/recarga/server1/birth" in broker.retained_messages)
        state = {"connected": True, "refused": "subscription", "detail": "recarga/recarga/+/digest"}
        assert await shown(client) == (state, ["subscription"])
        assert not client.node.stale_peers.receives_gossip
        del broker.add_subscription
        await until(lambda: client.node.stale_peers.receives_gossip)
        assert await shown(client) == (FINE, [])
    assert len(warnings(caplog)) == 2


@pytest.mark.slow
async def test_an_access_list_of_mosquitto_that_forbids_everything(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Mosquitto acknowledges the subscriptions and messages all the same."""
    monkeypatch.setattr(broker_refusals, "_ECHO_S", 0.1)
    mosquitto = new_broker("mosquitto", tmp_path)
    acl = tmp_path / "acl"
    config = tmp_path / "mosquitto.conf"
    acl.write_text("topic read nothing\n")
    config.write_text(f"{config.read_text()}acl_file {acl}\n")
    await mosquitto.start()
    try:
        async with running_node(tmp_path, limits=LIMITS, broker=mosquitto.url) as client:
            await until(lambda: client.node.stale_peers.refusal)
            assert (await shown(client))[1] == ["messages"]
            acl.write_text("topic readwrite #\n")
            mosquitto._signal(signal.SIGHUP)
            await until(lambda: client.node.stale_peers.receives_gossip)
            assert await shown(client) == (FINE, [])
    finally:
        await mosquitto.stop()


async def test_a_broker_that_keeps_closing_the_connection(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """Some brokers refuse a login in that way."""
    attempts: list[None] = []

    async def hang_up(_, writer):
        attempts.append(writer.close())

    async with (
        tcp_server(hang_up) as port,
        running_node(tmp_path, limits=LIMITS, broker=f"mqtt://127.0.0.1:{port}") as client,
    ):
        await until(lambda: len(attempts) > 6)
        assert await shown(client) == ({**FINE, "connected": False}, [])
    (warning,) = warnings(caplog)
    assert "no connection, trying again" in warning


@pytest.mark.slow
async def test_the_loss_of_the_broker_and_its_return_are_logged(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """The broker is back before the pauses between the attempts have grown."""
    embedded = EmbeddedBroker("127.0.0.1", port := free_port())
    await embedded.start()
    limits = Limits(broker_retry_ms=(100, 1_000))
    async with running_node(tmp_path, limits=limits, broker=f"mqtt://127.0.0.1:{port}") as client:
        bus = client.node.bus
        await until(bus._is_stable)
        assert warnings(caplog) == []
        bus._connection.abort()
        await until(lambda: bus.connects == 2)
        lost, back = warnings(caplog)
    await embedded.stop()
    assert "no connection" in lost
    assert "works now" in back


def test_only_a_new_message_on_a_subscribed_topic_is_an_echo() -> None:
    """And of several messages on that topic, the last is repeated."""
    tracker = RefusalTracker("here")
    tracker.on_started(["a/+"])
    tracker.on_subscribed([])
    tracker.on_publishing([Message("a/b/c", b""), Message("a/b", b"1"), Message("a/b", b"2")], now_s=0)
    tracker.on_message(Message("a/b", b"old", retain=True))
    assert (tracker.check_echo(9), tracker.refusal) == (None, None)
    assert tracker.check_echo(10) == Message("a/b", b"2")
    tracker.on_message(Message("a/b", b"2"))
    assert (tracker.check_echo(99), tracker.refusal) == (None, None)


@pytest.mark.parametrize("kind", ["mqtts", "wss"])
async def test_an_untrusted_certificate_is_logged_at_once(
    kind: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with LiveBusWorld(new_broker(kind, tmp_path)) as world:
        _, listener = await world.new("server1", Limits(broker_retry_ms=(60_000, 600_000)))
        await until(lambda: warnings(caplog))
    assert "certificate verify failed" in warnings(caplog)[0]
    assert not listener.connects
