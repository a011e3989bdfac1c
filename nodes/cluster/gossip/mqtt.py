"""The ``Bus`` port over MQTT 3.1.1 (aiomqtt), for one broker or the members of a broker cluster."""

import asyncio
import logging
import ssl
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from aiomqtt import MqttError, Will

from nodes.cluster.gossip.broker_address import BrokerAddress
from nodes.cluster.gossip.broker_check import BrokerFit, check_fit, connected
from nodes.cluster.gossip.broker_connection import BrokerConnection, LoginRefused
from nodes.cluster.gossip.broker_refusals import RefusalTracker
from nodes.cluster.gossip.topics import for_all_points, with_joined_id, with_split_ids
from nodes.config import Limits
from nodes.domain.cluster import Refused
from nodes.errors import BusError
from nodes.ports import BrokerRefusal, BusListener, Clock, Message, Rng
from nodes.util.backoff import backoff
from nodes.util.supervisor import Supervisor

_KEEPALIVE_S = 10
"""MQTT keep-alive interval. A node counts as gone after a silence of 1.5 intervals, a broker after 1 to 2."""
_RECHECK_S = 20.0
"""Interval at which a broker that has failed its check is checked again."""
_HOSTED_FILTERS_MAX = 50
"""Maximum number of topic filters per connection at AWS IoT."""
_CROWDED_TRIES = 2
"""Consecutive failures to subscribe to more than ``_HOSTED_FILTERS_MAX`` filters, after which the bus uses
wildcards.
"""

_log = logging.getLogger(__name__)


class MqttBus:
    """A bus over an MQTT broker that reconnects whenever the connection ends or the broker is silent for too long.

    With several addresses, each new connection goes to the next member of the cluster.

    Implements ``Bus`` and ``ReportsRefusals``.

    ``_members[0]`` is the member in use. A broker *splits dots* if it takes a dot in a topic for a slash. A connection
    is *crowded* if it has more topic filters than a hosted broker may allow.
    """

    def __init__(
        self,
        address: BrokerAddress | Sequence[BrokerAddress],
        client_id: str,
        clock: Clock,
        rng: Rng,
        limits: Limits,
        check_topics: tuple[str, str] | None = None,
        *,
        supervisor: Supervisor,
    ) -> None:
        """Create the bus without connecting. With ``check_topics``, each broker is first tested on these topics."""
        self.connects = 0
        self._members = deque([address] if isinstance(address, BrokerAddress) else address)
        """The members of the broker cluster, the member in use first."""
        self._client_id = client_id
        self._clock = clock
        self._rng = rng
        self._limits = limits
        self._check_topics = check_topics
        self._checked: set[BrokerAddress] = set()
        """The members that have passed the check, and have ended no connection early since."""
        self._last_used: BrokerAddress | None = None
        self._splits_dots = False
        self._crowded_failures = 0
        self._uses_wildcards = False
        """Whether wildcards have ever replaced the filters of single points, which is logged once."""
        self._connection: BrokerConnection | None = None
        self._logged_in_s: float | None = None
        """When the broker accepted the login of the present attempt."""
        self._unconfirmed: Message | None = None
        """The first message of a failed publication on the present connection."""
        self._supervisor = supervisor
        self._wanted: Sequence[str] = ()
        self._subscribed: set[str] = set()
        """The topic filters subscribed on the present connection."""
        self._subscribing = asyncio.Lock()
        self._refusals = RefusalTracker(self._members[0].name)

    @property
    def refusal(self) -> BrokerRefusal | None:
        """The broker's current refusal, or None if no refusal is known."""
        return self._refusals.refusal

    def watch_refusals(self, callback: Callable[[], None]) -> None:
        """Call back whenever ``refusal`` may have changed."""
        self._refusals.on_change.add(callback)

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None:
        """Start the task that connects, subscribes and reconnects. Doesn't wait for the broker."""
        self._refusals.on_started(subscriptions)
        self._wanted = subscriptions
        self._supervisor.restarting("broker", partial(self._run, listener))

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None:
        """Replace the topic filters, at the broker too if connected. If subscribing fails, abort the connection."""
        self._wanted = subscriptions
        if (connection := self._connection) is not None:
            try:
                await self._subscribe(connection)
            except MqttError:
                connection.abort()

    async def publish(self, *messages: Message) -> None:
        """Send messages to the broker. Raises ``BusError`` unless the broker confirms all messages.

        If the broker is silent instead of confirming, the connection is replaced.
        """
        connection = self._connection
        if connection is None:
            raise BusError("not connected")
        if not messages:
            return
        self._refusals.on_publishing(messages, asyncio.get_running_loop().time())
        try:
            await connection.publish(messages)
        except MqttError as error:
            self._unconfirmed = messages[0]
            connection.abort()
            raise BusError(str(error)) from error

    async def stop(self) -> None:
        """End the task that keeps the connection to the broker."""
        await self._supervisor.stop()

    async def _run(self, listener: BusListener) -> None:
        """Keep a connection: whenever it ends or fails, pause, and try the next member of the broker's cluster."""
        first_ms, longest_ms = self._limits.broker_retry_ms
        failures = 0
        while True:
            # Pauses grow only when every member has failed.
            pause_ms = backoff(first_ms, longest_ms, failures // len(self._members))
            await self._attempt(listener, has_failed_long=pause_ms == longest_ms)
            # Only a stable connection resets the pause. Two clients with one id would else evict each other all the time.
            if self._is_stable():
                failures = 0
                pause_ms = first_ms
            elif self._logged_in_s is not None:
                self._checked.discard(self._members[0])
                self._refusals.on_ended_early(self._unconfirmed)
            failures += 1
            self._members.append(self._members.popleft())
            await self._clock.sleep_s(pause_ms * (0.5 + self._rng.random()) / 1000)

    async def _attempt(self, listener: BusListener, *, has_failed_long: bool) -> None:
        """Connect to the next member, and deliver messages until the connection ends."""
        address = self._members[0]
        self._refusals.broker = address.name
        self._logged_in_s = None
        self._unconfirmed = None
        try:
            if self._check_topics is not None and address not in self._checked:
                await self._check(address, self._check_topics)
            else:
                self._refusals.on_checked(None)
            await self._serve(address, listener)
        except LoginRefused as error:
            self._refusals.on_login_refused(str(error))
        except (MqttError, OSError) as error:  # also TimeoutError and the errors of TLS
            is_unreachable = has_failed_long and self._logged_in_s is None
            is_lost = self._is_stable()
            is_serious = is_unreachable or is_lost or isinstance(error, ssl.SSLCertVerificationError)
            self._refusals.on_failed(str(error) or "it does not respond", is_serious=is_serious)

    def _is_stable(self) -> bool:
        """Whether the login was longer ago than the longest pause between two attempts."""
        _, longest_ms = self._limits.broker_retry_ms
        now_s = asyncio.get_running_loop().time()
        return self._logged_in_s is not None and now_s - self._logged_in_s > longest_ms / 1000

    async def _check(self, address: BrokerAddress, topics: tuple[str, str]) -> None:
        """Find out how the broker treats gossip. Raises ``MqttError`` or ``OSError`` if the broker can't be reached."""
        async with connected(address, self._client_id, self._limits) as client:
            fit = await check_fit(client, topics, self._limits)
        # If the next login fails, the broker has refused what only that one has, such as the retained last will.
        self._logged_in_s = asyncio.get_running_loop().time()
        self._note_fit(address, fit)

    async def _recheck(self, address: BrokerAddress, connection: BrokerConnection) -> None:
        """Check a broker again at intervals while its check fails, because a reload of the broker ends no connection.

        The check has a connection of its own, which the broker may close.
        """
        while self._check_topics is not None and self._refusals.has_misfit:
            await self._clock.sleep_s(_RECHECK_S)
            splits_dots = self._splits_dots
            with suppress(MqttError, OSError):
                async with connected(address, f"{self._client_id}c", self._limits) as client:
                    self._note_fit(address, await check_fit(client, self._check_topics, self._limits))
            if self._splits_dots != splits_dots:
                connection.abort()  # its subscriptions have the wrong form

    def _note_fit(self, address: BrokerAddress, fit: BrokerFit) -> None:
        """Record the result of a member's check. A member that has passed isn't checked before the next connection."""
        # An access list may forbid the check's topics and allow all gossip. The echo of the node's birth shows the truth.
        is_forbidden = fit.refusal is not None and fit.refusal.what is Refused.MESSAGES
        if not is_forbidden:
            self._splits_dots = fit.splits_dots
        self._refusals.on_checked(None if is_forbidden else fit.refusal)
        if fit.refusal is None:
            self._checked.add(address)

    async def _serve(self, address: BrokerAddress, listener: BusListener) -> None:
        """Connect and deliver messages until the connection ends. Raises ``MqttError`` or ``OSError`` then."""

        def deliver(message: Message) -> None:
            """Pass a message on under the topic with which it was published."""
            if self._splits_dots:
                message = Message(with_joined_id(message.topic), message.payload, message.retain)
            self._refusals.on_message(message)
            listener.on_message(message)

        # What comes before SUBACK, however long that takes. Anti-entropy makes up for what doesn't fit.
        early: deque[Message] = deque(maxlen=self._limits.view_points_max)
        will = listener.will()
        connection = BrokerConnection.to(
            address,
            early.append,
            self._limits,
            identifier=self._client_id,
            will=Will(will.topic, will.payload, qos=1, retain=will.retain),
            keepalive=_KEEPALIVE_S,
        )
        if self._splits_dots:
            # Only RabbitMQ splits dots. It acknowledges no message for a QoS 1 subscriber of a member that is down, and so one
            # failed member would stall all publishers. Digests show what QoS 0 loses.
            connection.qos = 0
        try:
            async with asyncio.timeout(self._limits.broker_timeout_s):
                await connection.open(address.host, address.port)
            self._logged_in_s = asyncio.get_running_loop().time()
            await self._subscribe(connection, is_new=True)
            self.connects += 1
            if self._last_used not in (None, address):
                _log.warning("broker %s: this node now uses this member of the cluster", address.name)
            self._last_used = address
            self._connection = connection
            listener.on_connected()
            rechecking = self._supervisor.child()
            rechecking.restarting("broker_check", partial(self._recheck, address, connection))
            try:
                for message in early:
                    deliver(message)
                connection.on_message = deliver
                await self._keep_alive(connection)
            finally:
                self._connection = None
                listener.on_disconnected()
                await rechecking.stop()
        finally:
            await connection.close()

    def _filters(self) -> list[str]:
        """Return the wanted topic filters in the form required by this broker."""
        filters = list(self._wanted)
        if len(filters) > _HOSTED_FILTERS_MAX and self._crowded_failures >= _CROWDED_TRIES:
            if not self._uses_wildcards:
                message = (
                    "broker %s: it has not granted %d topic filters, so this node subscribes to all points' topics"
                )
                _log.warning(message, self._members[0].name, len(filters))
            self._uses_wildcards = True
            filters = list(dict.fromkeys(map(for_all_points, filters)))
        return list(map(with_split_ids, filters)) if self._splits_dots else filters

    async def _subscribe(self, connection: BrokerConnection, *, is_new: bool = False) -> None:
        """Give a connection the wanted subscriptions, as far as the broker allows. Raises ``MqttError``."""
        async with self._subscribing:
            wanted = self._filters()
            present = set() if is_new else self._subscribed
            surplus = sorted(present.difference(wanted))
            missing = [topic_filter for topic_filter in wanted if topic_filter not in present]
            if surplus and self._crowded_failures >= _CROWDED_TRIES:  # the broker has no room for both
                await connection.unsubscribe(surplus)
                surplus = []
            refused = await self._add_filters(connection, missing, len(wanted) + len(surplus))
            if is_new or refused or self._refusals.refuses_subscription:
                self._refusals.on_subscribed(refused)
            if surplus:  # only now, so that no message is lost while a wider filter replaces them
                await connection.unsubscribe(surplus)
            self._subscribed = set(wanted).difference(refused)

    async def _add_filters(self, connection: BrokerConnection, filters: Sequence[str], total: int) -> list[str]:
        """Subscribe, and return the refused filters. Counts a failure if the connection would have many filters in ``total``."""
        is_crowded = bool(filters) and total > _HOSTED_FILTERS_MAX
        if is_crowded:
            self._crowded_failures += 1  # in advance, because the broker may close the connection
        refused = await connection.subscribe(filters) if filters else []
        if is_crowded and not refused:
            self._crowded_failures = 0
        return refused

    async def _keep_alive(self, connection: BrokerConnection) -> None:
        """Ping the broker until the connection ends. Raises ``MqttError`` then.

        paho's own pings come so late that a pause of the node of four seconds would cost the connection. Refused
        subscriptions and messages are tried again with each ping. The connection stays open meanwhile, for the
        permitted traffic.
        """
        loop = asyncio.get_running_loop()
        while True:
            connection.ping()
            await asyncio.wait([connection.ended], timeout=_KEEPALIVE_S / 2)
            if connection.ended.done():
                raise MqttError(connection.ended.result())
            if self._is_stable():
                self._refusals.on_stable()
            if set(self._filters()) != self._subscribed:
                await self._subscribe(connection)
            elif (probe := self._refusals.check_echo(loop.time())) is not None:
                await connection.publish([probe])
