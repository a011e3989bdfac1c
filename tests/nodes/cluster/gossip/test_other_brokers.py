"""Brokers that differ from Mosquitto: nodes adapt, or tell their operator what doesn't fit."""

import asyncio
import json
import subprocess
from dataclasses import replace

import pytest

from nodes.auth.dev_ca import dev_ca
from nodes.cluster.gossip import broker_check, mqtt
from nodes.cluster.gossip.broker_address import BrokerAddress, read_addresses
from nodes.cluster.gossip.broker_refusals import RefusalTracker
from nodes.cluster.gossip.broker_survey import Outcome, survey
from nodes.cluster.gossip.topics import check_topics
from nodes.config import Limits
from nodes.errors import ConfigError
from nodes.features.alerts.broker import BrokerConditions
from sim.engine.processes.python import module_command
from sim.worlds.process import free_port
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.broker_gate import (
    CONNECT,
    PUBLISH,
    SUBSCRIBE,
    filters_in,
    forbid_dots,
    gated_broker,
    limit_size,
    split_dots,
    text_at,
)
from tests.nodes.running import ok, running_node
from tests.support.waiting import until

ONLY_GOSSIP = Limits(broker_retry_ms=(10, 40), anti_entropy_ms=3_600_000)
POINT = {"id": "quay", "name": "Quay", "max_power_w": 22_000, "price_per_kwh_minor": 40, "currency": "BRL"}
TOPICS = check_topics("recarga", "check")


@pytest.fixture
async def gate():
    async with gated_broker() as gate:
        yield gate


async def has_subscribed(client):
    bus = client.node.bus
    await until(lambda: any("disponibilidade" in topic for topic in bus._subscribed))


@pytest.mark.slow
async def test_changes_arrive_by_gossip_where_dots_become_slashes(gate, tmp_path):
    gate.rule = split_dots
    async with (
        running_node(tmp_path, "hill", limits=ONLY_GOSSIP, broker=gate.url) as hill,
        running_node(tmp_path, "vale", limits=ONLY_GOSSIP, broker=gate.url) as vale,
    ):
        await has_subscribed(vale)
        await ok(hill, "POST", "/v1/points", POINT)
        await until(lambda: "hill.quay" in vale.node.view.points)
        assert vale.node.stale_peers.refusal is None


@pytest.mark.parametrize(
    ("rule", "what", "cause"),
    [
        (forbid_dots, "topics", "topics with a dot (it has closed the connection)"),
        (limit_size, "size", "large messages (it has closed the connection at 65,536 bytes)"),
    ],
)
async def test_a_broker_that_does_not_fit_opens_an_alert_until_it_is_mended(
    gate, tmp_path, monkeypatch, rule, what, cause
):
    monkeypatch.setattr(broker_check, "_ECHO_S", 0.2)
    gate.rule = rule
    limits = replace(ONLY_GOSSIP, alert_check_s=0.02)
    async with running_node(tmp_path, limits=limits, broker=gate.url) as client:
        peers = client.node.stale_peers
        await until(lambda: client.node.view.is_connected and client.node.alerts._alerts)
        (alert,) = (await ok(client, "GET", "/v1/alerts"))["items"]
        assert alert["kind"] == "broker_failing"
        assert f"refuses {cause}" in alert["text"]
        assert peers.receives_gossip == (what == "size")
        gate.rule = lambda _type, body: body
        gate.hang_up()
        await until(lambda: client.node.view.is_connected and peers.refusal is None)


async def test_a_limit_that_is_raised_without_a_restart_ends_the_refusal(gate, tmp_path, monkeypatch):
    monkeypatch.setattr(broker_check, "_ECHO_S", 0.2)
    monkeypatch.setattr(mqtt, "_RECHECK_S", 0.05)
    gate.rule = limit_size
    async with running_node(tmp_path, limits=ONLY_GOSSIP, broker=gate.url) as client:
        peers = client.node.stale_peers
        await until(lambda: client.node.view.is_connected and peers.refusal)
        gate.rule = lambda _type, body: body
        await until(lambda: peers.refusal is None)
        assert client.node.bus.connects == 1


async def test_a_broker_that_hangs_up_on_a_missing_right_is_reported_with_the_topic(gate, tmp_path):
    gate.rule = lambda kind, body: None if kind == PUBLISH and text_at(body).startswith(b"pontos/") else body
    async with running_node(tmp_path, limits=Limits(broker_retry_ms=(10, 60_000)), broker=gate.url) as client:
        await until(lambda: client.node.stale_peers.refusal)
        refusal = client.node.stale_peers.refusal
    assert refusal.what == "connection"
    assert "while the node sends recarga/recarga/server1/birth" in refusal.detail


async def test_an_access_list_without_the_checks_topics_is_no_refusal(gate, tmp_path):
    gate.rule = lambda kind, body: None if kind == SUBSCRIBE and b"/check" in body else body
    async with running_node(tmp_path, limits=ONLY_GOSSIP, broker=gate.url) as client:
        await until(lambda: client.node.stale_peers.receives_gossip)


async def test_an_unreachable_broker_opens_an_alert_after_five_minutes(tmp_path):
    async with running_node(tmp_path, broker=f"mqtt://127.0.0.1:{free_port()}") as client:
        conditions = BrokerConditions(client.node.config, client.node.view, client.node.stale_peers)
        assert [len(list(conditions(now_ms))) for now_ms in (1, 300_000, 300_001)] == [0, 0, 1]


@pytest.mark.slow
async def test_an_open_page_keeps_within_the_limits_of_a_hosted_broker(gate, tmp_path, monkeypatch):
    """The broker allows 8 filters in a packet and 50 for a connection, so the node falls back to wildcards."""
    monkeypatch.setattr(mqtt, "_KEEPALIVE_S", 2)
    packets = []
    of_connection = set()

    def limit(kind, body):
        if kind == CONNECT:
            of_connection.clear()
        if kind == SUBSCRIBE:
            packets.append(filters_in(body))
            of_connection.update(packets[-1])
        return None if len(of_connection) > 50 else body

    gate.rule = limit
    async with running_node(tmp_path, limits=ONLY_GOSSIP, broker=gate.url) as client:
        await has_subscribed(client)
        with client.node.watchers.watching([f"hill.bay-{number}" for number in range(200)]):
            await until(lambda: "pontos/+/reserva" in client.node.bus._subscribed)
    assert max(map(len, packets)) == 8


async def test_a_node_moves_to_the_next_member_with_its_fixed_client_id(gate, tmp_path):
    logins = {"first": [], "second": []}
    async with gated_broker() as second:
        for name, member in (("first", gate), ("second", second)):
            member.rule = lambda kind, body, name=name: (
                (kind == CONNECT and logins[name].append(text_at(body, 10))) or body
            )
        urls = f"mqtt://127.0.0.1:{free_port()} {gate.url} {second.url}"
        async with running_node(tmp_path, limits=ONLY_GOSSIP, broker=urls, broker_client_id="thing-7") as client:
            await until(lambda: client.node.view.is_connected)
            # The id with a c looks for another process of this node, at every member.
            assert (set(logins["first"]), logins["second"]) == ({b"thing-7", b"thing-7c"}, [b"thing-7c"])
            logins["second"].clear()
            gate.hang_up()
            await until(lambda: logins["second"] and client.node.view.is_connected)
            assert len(logins["second"]) == 2, "the second member is checked as well"


@pytest.mark.parametrize("between", [" ", ",", ", ", "\n"])
def test_members_are_separated_by_spaces_or_commas_which_a_password_may_contain(between):
    addresses = read_addresses(f"mqtt://me:a, b@one{between}mqtts://two:9{between}")
    assert [(address.name, address.password) for address in addresses] == [("one:1883", "a, b"), ("two:9", None)]


def test_a_member_without_a_scheme_is_refused_and_gets_no_other_members_password():
    with pytest.raises(ConfigError, match="two:1883"):
        read_addresses("mqtt://me:first@one:1883 me:second@two:1883")


async def test_a_broker_that_refuses_the_retained_last_will_is_reported(gate, tmp_path):
    will_retain = 0x20
    gate.rule = lambda kind, body: None if kind == CONNECT and body[7] & will_retain else body
    async with running_node(tmp_path, limits=Limits(broker_retry_ms=(10, 60_000)), broker=gate.url) as client:
        await until(lambda: client.node.stale_peers.refusal)
        assert client.node.stale_peers.refusal.what == "connection"


def test_a_refused_login_stays_while_another_member_is_down():
    tracker = RefusalTracker("one")
    tracker.on_login_refused("not authorized")
    tracker.broker = "two"
    tracker.on_failed("connection refused", is_serious=False)
    assert tracker.refusal.what == "login"
    tracker.on_subscribed([])
    assert tracker.refusal is None


def test_a_certificate_that_cannot_be_used_is_refused_at_the_start(tmp_path):
    certificate = tmp_path / "cert.pem"
    certificate.write_text("no certificate")
    with pytest.raises(ConfigError, match="needs mqtts:// or wss://"):
        read_addresses("mqtt://one", certificate=certificate)
    with pytest.raises(ConfigError, match="expected a certificate and its private key in PEM"):
        read_addresses("mqtts://one", certificate=certificate)
    with pytest.raises(ConfigError, match="--broker-key needs --broker-cert"):
        read_addresses("mqtts://one", key=certificate)


@pytest.mark.slow
async def test_a_broker_that_demands_a_client_certificate(tmp_path, monkeypatch):
    broker = new_broker("mqtts", tmp_path, monkeypatch)
    dev_ca(tmp_path, ["server1"], stations=True)
    config = tmp_path / "mosquitto.conf"
    config.write_text(f"{config.read_text()}cafile {tmp_path}/ca/ca.pem\nrequire_certificate true\n")
    await broker.start()
    try:
        without = await survey(read_addresses(broker.url), TOPICS, None)
        assert without[-1].outcome is Outcome.FAILED
        files = {"broker_cert": tmp_path / "server1" / "cert.pem", "broker_key": tmp_path / "server1" / "key.pem"}
        async with running_node(tmp_path, broker=broker.url, **files) as client:
            await until(lambda: client.node.stale_peers.receives_gossip)
    finally:
        await broker.stop()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "outcomes", "words"),
    [
        (lambda _type, body: body, "ok ok ok ok", "gets the retained messages"),
        (split_dots, "ok ok note ok", "pontos/+/+/disponibilidade"),
        (forbid_dots, "ok FAILED", "use a broker that allows dots"),
        (limit_size, "ok FAILED", "max_packet_size"),
    ],
)
async def test_the_check_says_what_works(gate, rule, outcomes, words):
    gate.rule = rule
    findings = await survey([BrokerAddress.parse(gate.url)], TOPICS, None)
    assert " ".join(finding.outcome for finding in findings) == outcomes
    assert any(words in finding.message for finding in findings)


@pytest.mark.system
async def test_the_command_fails_for_a_member_that_is_down_and_for_two_separate_brokers(gate):
    async with gated_broker() as other:
        urls = [f"mqtt://me:s3cret@127.0.0.1:{free_port()}", gate.url, other.url]
        command = module_command("sim", "broker", "check", "--json", *urls)
        done = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)
    *findings, verdict = map(json.loads, done.stdout.splitlines())
    down, apart = (finding["message"] for finding in findings if finding["outcome"] == "FAILED")
    assert (done.returncode, verdict["is_fit"]) == (1, False)
    assert down.startswith("There is no connection")
    assert apart.endswith("The two are not one cluster.")
    assert "s3cret" not in done.stdout + done.stderr
