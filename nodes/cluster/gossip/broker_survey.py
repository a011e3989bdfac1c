"""The tests of ``recarga broker check``: which messages each member of a broker delivers, and whether the members
form a cluster.
"""

import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import suppress
from enum import StrEnum
from typing import NamedTuple

from aiomqtt import MqttError

from nodes.cluster.gossip.broker_address import BrokerAddress, random_client_id
from nodes.cluster.gossip.broker_check import NotDelivered, check_fit, connected
from nodes.cluster.gossip.broker_connection import LoginRefused
from nodes.cluster.gossip.broker_refusals import explain
from nodes.config import Limits
from nodes.domain.cluster import Refused
from nodes.ports import BrokerRefusal, Message
from nodes.util.tls import handshake_failure

_LIMITS = Limits()
_SPLITS_DOTS = (
    "A dot in a topic becomes a slash. Nodes and the web client adapt; "
    "other readers of the public feed subscribe to pontos/+/+/disponibilidade."
)
_NO_RETAINED = (
    "A subscription with a wildcard gets no retained messages. Nodes ask each other instead; "
    "readers of the public feed get only changes, and read the present states from /v1/points."
)
_CLUSTER_UNTESTED = "Whether this member is in one cluster with the others was not tested: that needs two client ids."


class Outcome(StrEnum):
    """The verdict of a test."""

    OK = "ok"
    NOTE = "note"
    """Nothing has failed, but the broker differs from Mosquitto, or a test was not possible."""
    FAILED = "FAILED"


class Finding(NamedTuple):
    """The result of a test at a member of the broker."""

    broker: str
    outcome: Outcome
    message: str


async def survey(members: Sequence[BrokerAddress], topics: tuple[str, str], client_id: str | None) -> list[Finding]:
    """Test each member in turn. Without a ``client_id``, each connection has a random id."""
    findings: list[Finding] = []
    first_working: BrokerAddress | None = None
    for member in members:
        try:
            async for outcome, text in _test_member(member, topics, client_id or random_client_id("check")):
                findings.append(Finding(member.name, outcome, text))
            if findings[-1].outcome is Outcome.FAILED:
                continue
            if first_working is None:
                first_working = member
            elif client_id is None:
                findings.append(Finding(member.name, *await _test_cluster(first_working, member, topics[0])))
            else:
                findings.append(Finding(member.name, Outcome.NOTE, _CLUSTER_UNTESTED))
        except (MqttError, OSError, NotDelivered) as error:
            findings.append(Finding(member.name, Outcome.FAILED, _text_of(error)))
    return findings


async def _test_member(
    member: BrokerAddress, topics: tuple[str, str], client_id: str
) -> AsyncIterator[tuple[Outcome, str]]:
    """Yield the outcome and a sentence for each test of a member: login, sizes, dots, and retained messages.

    The first failure ends the tests.
    """
    async with connected(member, client_id, _LIMITS) as client:
        yield Outcome.OK, "The broker accepts the login."
        fit = await check_fit(client, topics, _LIMITS)
        if fit.refusal is not None:
            message = f"The broker {explain(fit.refusal)}."
            if fit.refusal.what is Refused.MESSAGES:
                message += " If the user may write only one node's topics, name that node with --id."
            yield Outcome.FAILED, message
            return
        yield Outcome.OK, f"Messages of up to {_LIMITS.gossip_bytes_max:,} bytes come back."
        yield (Outcome.NOTE, _SPLITS_DOTS) if fit.splits_dots else (Outcome.OK, "Topics with a dot arrive unchanged.")

    # A new connection has no subscription by which the next message could arrive.
    plain_topic, _ = topics
    async with connected(member, client_id, _LIMITS) as client:
        client.connection.qos = 1  # the acknowledgement says that the message is stored
        try:
            payload = await client.send(plain_topic, retain=True)
        except NotDelivered as error:
            yield (
                Outcome.FAILED,
                f"The broker refuses retained messages ({error}): enable them (in Mosquitto, retain_available), and allow them to this user.",
            )
            return
        client.connection.qos = 0
        root, cluster, _, last = plain_topic.split("/")
        try:
            await client.subscribe(f"{root}/{cluster}/+/{last}")
            await client.receive(payload)
            yield Outcome.OK, "A subscription with a wildcard gets the retained messages."
        except NotDelivered:
            yield Outcome.NOTE, _NO_RETAINED
        # An empty retained message deletes the test's message.
        with suppress(MqttError):
            await client.connection.publish([Message(plain_topic, b"", retain=True)])


async def _test_cluster(first: BrokerAddress, other: BrokerAddress, topic: str) -> tuple[Outcome, str]:
    """Test whether a message published at the member ``first`` arrives at the member ``other``."""
    async with (
        connected(first, random_client_id("check"), _LIMITS) as sender,
        connected(other, random_client_id("check"), _LIMITS) as receiver,
    ):
        await receiver.subscribe(topic)
        try:
            await receiver.receive(await sender.send(topic))
        except NotDelivered:
            return Outcome.FAILED, f"A message from {first.name} doesn't arrive here. The two are not one cluster."
    return Outcome.OK, f"A message from {first.name} arrives here."


def _text_of(error: Exception) -> str:
    """Return the sentences that tell the user why a connection has failed, and what to check."""
    if isinstance(error, LoginRefused):
        return f"The broker {explain(BrokerRefusal(Refused.LOGIN, str(error)))}."
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"There is no connection, because {handshake_failure(error)}."
    text = f"There is no connection: {str(error) or 'the broker does not respond'}."
    return f"{text} Check the host and the port, whether the port has TLS, and that the broker runs."
