"""A simulated MQTT broker, and the nodes' ``Bus`` port to this broker.

The broker has retained messages, wills and keep-alive timeouts, and can crash, hang, lose messages and repeat old
messages. Like Mosquitto, the broker has a single thread, in which each received or delivered message takes time.
"""

import asyncio
import re
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import lru_cache, partial

from nodes.config import Limits
from nodes.errors import BusError
from nodes.ports import BusListener, Clock, Message, Rng
from nodes.util.backoff import backoff
from nodes.util.tasks import end
from sim.scenario.quantities import BROKER
from sim.worlds.virtual.connections import Stream
from sim.worlds.virtual.cpu import Cpu
from sim.worlds.virtual.network import Network

KEEPALIVE_S = 15.0
"""Silence after which either side closes the connection: 1.5 times the keep-alive of ``nodes.cluster.gossip.mqtt``,
as MQTT defines. A real node leaves a silent broker after one to two keep-alives."""
_RECENT_MAX = 256
"""Recent messages that the fault ``gossip_repeat`` can publish again."""
_BACKLOG_S = 0.01
"""Backlog of work that the broker may have before clients wait. A timer for each message would slow down every run."""


@dataclass(eq=False, slots=True)
class Session:
    """An MQTT session, shared by both ends. ``client`` is the node's id, whatever machine the node runs on."""

    client: str
    machine: str
    subscriptions: Sequence[str]
    will: Message
    deliver: Callable[[Message], None]
    closed: Callable[[], None]
    """Called at the client when the client notices the end of the connection."""
    to_client: Stream
    to_broker: Stream
    is_open: bool = field(default=False, init=False)
    """Whether the broker has this session open."""


class VirtualBroker:
    """The broker. ``loss_share`` and ``repeat_share`` are the shares of deliveries that faults lose or follow with
    an old message. ``message_s``: the CPU time of a message.
    """

    def __init__(self, network: Network) -> None:
        self.message_s = 0.0
        self.busy_s = 0.0
        self.is_up = True
        self.loss_share = 0.0
        self.repeat_share = 0.0
        self.on_message: Callable[[Message], None] = lambda _message: None
        """Called with every message that is published, as a subscriber to all topics would get it."""
        self._is_hung = False
        self._hangs = 0
        self._network = network
        self._sessions: list[Session] = []
        self._subscribers: dict[str, dict[Session, None]] = {}
        """The subscribed sessions, by topic filter."""
        self._wildcards: dict[str, None] = {}
        """The filters with wildcards that were ever used."""
        self._filters: dict[str, list[str]] = {}
        """Cache of the filters that may match each topic."""
        self._retained: dict[str, Message] = {}
        self._recent: list[Message] = []
        self._deferred: deque[Callable[[], None]] = deque()
        self._free_s = float("-inf")
        """The time at which the broker will have finished all work received so far."""
        self._is_behind = False
        self._serial = 0

    def act[*Ts](self, action: Callable[[*Ts], None], *arguments: *Ts) -> None:
        """Run an action of the broker: at once, after a hang or a backlog, or never if it is down."""
        if self._is_hung or self._is_behind:
            self._deferred.append(partial(action, *arguments))
        elif self.is_up:
            before_s = self.busy_s
            action(*arguments)
            self._occupy(self.busy_s - before_s)

    def connect(self, session: Session) -> None:
        """Open a session and deliver the retained messages. An older session of the same client ends (MQTT's
        takeover).
        """
        for other in [other for other in self._sessions if other.client == session.client]:
            self.lose(other)
        session.is_open = True
        self._sessions.append(session)
        wanted = session.subscriptions
        session.subscriptions = ()
        self.subscribe(session, wanted)

    def subscribe(self, session: Session, wanted: Sequence[str]) -> None:
        """Replace a session's subscriptions, and deliver the retained messages of the new ones."""
        for pattern in set(session.subscriptions).difference(wanted):
            self._subscribers[pattern].pop(session, None)
        session.subscriptions = wanted
        for pattern in wanted if session.is_open else ():
            if session in (subscribers := self._subscribers.setdefault(pattern, {})):
                continue
            subscribers[session] = None
            topics = [pattern]
            if "+" in pattern or "#" in pattern:
                if pattern not in self._wildcards:
                    self._wildcards[pattern] = None
                    self._filters.clear()
                topics = list(filter(_matcher(pattern), self._retained))
            for topic in filter(self._retained.__contains__, topics):
                self._deliver(session, self._retained[topic])

    def disconnect(self, session: Session) -> None:
        """End a session after the client's DISCONNECT. Its will is not published."""
        if session.is_open:
            session.is_open = False
            self._sessions.remove(session)
            self.subscribe(session, ())
            session.to_client.close()

    def lose(self, session: Session) -> None:
        """End a session whose client died or timed out, and publish its will."""
        if session.is_open:
            session.is_open = False
            self._sessions.remove(session)
            self.subscribe(session, ())
            self._hang_up(session)
            self.publish(session.will)

    def publish(self, message: Message) -> None:
        """Retain a message if requested, and deliver it to all subscribers."""
        self.on_message(message)
        self.busy_s += self.message_s
        if message.retain and message.payload:
            self._retained[message.topic] = message
        elif message.retain:
            self._retained.pop(message.topic, None)
        plain = Message(message.topic, message.payload)
        for session in self._subscribers_of(message.topic):
            self._deliver(session, plain)
            if self.repeat_share:
                self._maybe_repeat(session)
        self._recent.append(plain)
        if len(self._recent) > _RECENT_MAX:
            del self._recent[: _RECENT_MAX // 2]

    def crash(self) -> None:
        """Crash: all connections break and retained messages are lost."""
        self.is_up = self._is_hung = False
        self._deferred.clear()
        self._retained.clear()
        self._recent.clear()
        sessions = self._sessions
        self._sessions = []
        self._subscribers.clear()
        for session in sessions:
            session.is_open = False
            self._hang_up(session)

    def start(self) -> None:
        """Restart without any state."""
        self.is_up = True

    def hang(self) -> None:
        """Stop responding, with all connections open. Clients close theirs after the keep-alive time."""
        self._is_hung = True
        self._hangs += 1
        for session in self._sessions:
            self._after_keepalive(self._close_if_hung, session, self._hangs)

    def wake(self) -> None:
        """End a hang and handle the messages received meanwhile."""
        self._is_hung = False
        self._act_on_deferred()

    def cut(self) -> None:
        """Report the beginning of a partition.

        If the partition lasts long enough, cut-off sessions time out on both sides.
        """
        for session in self._sessions:
            if session.to_client.is_cut:
                self._after_keepalive(self._close_if_cut, session)

    def expect_silence(self, machine: str, is_silent: Callable[[], bool]) -> None:
        """Report that a machine's process has stopped sending. If ``is_silent`` still holds after the keep-alive
        time, its session ends.
        """
        for session in self._sessions:
            if session.machine == machine:
                self._after_keepalive(self._drop_if_silent, session, is_silent)

    def uncut(self) -> None:
        """Report the end of a partition: TCP retransmits the buffered data."""
        for session in list(self._sessions):
            session.to_client.flush()
            session.to_broker.flush()

    def _occupy(self, cost_s: float) -> None:
        if cost_s:
            loop = self._network.loop
            now_s = loop.environment.now
            self._free_s = max(now_s, self._free_s) + cost_s
            if self._free_s - now_s > _BACKLOG_S:
                self._is_behind = True
                loop.schedule(self._free_s - now_s, self._catch_up)

    def _catch_up(self) -> None:
        self._is_behind = False
        self._act_on_deferred()

    def _act_on_deferred(self) -> None:
        while self._deferred and not (self._is_hung or self._is_behind):
            self.act(self._deferred.popleft())

    def _hang_up(self, session: Session) -> None:
        """Close a session's connection. A client behind a partition notices only by its unanswered pings."""
        if session.to_client.is_cut:
            self._after_keepalive(session.closed)
        session.to_client.send("reset", session.closed)

    def _subscribers_of(self, topic: str) -> list[Session]:
        filters = self._filters.get(topic)
        if filters is None:
            filters = self._filters[topic] = [
                topic,
                *(topic_filter for topic_filter in self._wildcards if _matcher(topic_filter)(topic)),
            ]
        return list({session: None for topic_filter in filters for session in self._subscribers.get(topic_filter, ())})

    def _after_keepalive[*Ts](self, check: Callable[[*Ts], None], *arguments: *Ts) -> None:
        self._network.loop.call_later(KEEPALIVE_S, check, *arguments, context=self._network.context)

    def _close_if_hung(self, session: Session, hang: int) -> None:
        if session.is_open and self._is_hung and hang == self._hangs:
            session.closed()

    def _drop_if_silent(self, session: Session, is_silent: Callable[[], bool]) -> None:
        if session.is_open and is_silent():
            self.act(self.lose, session)

    def _close_if_cut(self, session: Session) -> None:
        if session.is_open and session.to_client.is_cut:
            session.closed()
            self.act(lambda: self.lose(session))

    def _deliver(self, session: Session, message: Message) -> None:
        self.busy_s += self.message_s
        if self.loss_share and self._draw(session, "lose") < self.loss_share:
            self._network.counts["gossip_lost"] += 1
            return
        session.to_client.send(message.topic, session.deliver, message)

    def _maybe_repeat(self, session: Session) -> None:
        if not self._recent or self._draw(session, "repeat") >= self.repeat_share:
            return
        old = self._recent[int(self._draw(session, "which") * len(self._recent))]
        if session in self._subscribers_of(old.topic):
            self._network.counts["gossip_repeated"] += 1
            session.to_client.send(old.topic, session.deliver, old)

    def _draw(self, session: Session, what: str) -> float:
        self._serial += 1
        return self._network.chance.number(f"{what} {session.client} {self._serial}") / 2**64


@lru_cache(maxsize=4_096)
def _matcher(pattern: str) -> Callable[[str], object]:
    """Return the test whether a topic matches an MQTT 3.1.1 topic filter (section 4.7)."""
    return re.compile(
        re.escape(pattern).replace(r"\+", "[^/]*").replace(r"/\#", "(/.*)?").replace(r"\#", ".*")
    ).fullmatch


class VirtualBus:
    """The ``Bus`` port of one node. Reconnects forever, with the timeouts and pauses of
    ``nodes.cluster.gossip.mqtt``.
    """

    def __init__(
        self,
        node_id: str,
        network: Network,
        broker: VirtualBroker,
        clock: Clock,
        rng: Rng,
        limits: Limits,
        call_in_process: Callable[..., None],
        *,
        machine: str | None = None,
        cpu: Cpu | None = None,
    ) -> None:
        """Create the bus.

        ``call_in_process`` calls a function as part of the node's process, for messages that arrive from the network.
        ``machine`` is the machine's name, if different from the node's id. Without ``cpu``, messages cost no time.
        """
        self.connects = 0
        self._node_id = node_id
        self._machine = machine or node_id
        self._network = network
        self._broker = broker
        self._clock = clock
        self._rng = rng
        self._limits = limits
        self._call_in_process = call_in_process
        self._cpu = cpu
        self._wanted: Sequence[str] = ()
        self._attempt: Session | None = None
        """The session that is in use or being opened."""
        self._session: Session | None = None
        """The open session, or None while disconnected."""
        self._early_messages: list[Message] = []
        """Messages that arrived before ``on_connected`` was called."""
        self._task: asyncio.Task[None] | None = None

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None:
        """Start the task that connects to the simulated broker and reconnects. Doesn't wait for the broker."""
        self._wanted = subscriptions
        self._task = asyncio.create_task(self._run(listener))

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None:
        """Replace the topic filters, and send the new filters on the current session. Doesn't wait for the broker."""
        self._wanted = subscriptions
        if (session := self._attempt) is not None:
            session.to_broker.send("subscribe", self._broker.act, self._resubscribe, session, subscriptions)

    def _resubscribe(self, session: Session, subscriptions: Sequence[str]) -> None:
        if session.is_open:
            self._broker.subscribe(session, subscriptions)

    async def publish(self, *messages: Message) -> None:
        """Send messages to the simulated broker, and wait for the confirmation. Raises ``BusError`` without one.

        If the broker does not confirm in time, the connection is closed.
        """
        session = self._session
        if session is None:
            raise BusError("not connected")
        if self._cpu is not None:
            self._cpu.publish(messages)
        confirmed = self._new_future()
        session.to_broker.send("publish", self._broker.act, self._receive_publish, session, messages, confirmed)
        waiting = asyncio.get_running_loop().call_later(self._limits.broker_timeout_s, _set_result, confirmed, False)
        try:
            if not await confirmed:
                session.closed()
                raise BusError("the broker does not answer")
        finally:
            waiting.cancel()

    def _receive_publish(self, session: Session, messages: Sequence[Message], confirmed: asyncio.Future[bool]) -> None:
        """Publish and confirm messages on arrival at the broker."""
        if session.is_open:
            for message in messages:
                self._broker.publish(message)
            session.to_client.send("puback", _set_result, confirmed)

    async def stop(self) -> None:
        """Disconnect cleanly from the simulated broker, so that the will isn't published, and stop reconnecting."""
        if self._task is not None:
            session = self._session
            self._session = None
            if session is not None:
                self._attempt = None
                session.to_client.close()
                session.to_broker.send("disconnect", lambda: self._broker.act(lambda: self._broker.disconnect(session)))
            await end(self._task)
            self.die()

    def die(self) -> None:
        """Close the connection as the kernel does after the process has died, so that the broker publishes the will."""
        if self._attempt is not None:
            self._close_session(self._attempt)

    async def _run(self, listener: BusListener) -> None:
        first_ms, longest_ms = self._limits.broker_retry_ms
        pauses = 0
        loop = asyncio.get_running_loop()
        while True:
            started_s = loop.time()
            closed = self._new_future()
            session = await self._connect(listener, self._wanted, closed)
            if session is not None:
                self.connects += 1
                self._session = session
                listener.on_connected()
                early_messages = self._early_messages
                self._early_messages = []
                for message in early_messages:
                    listener.on_message(message)
                try:
                    await closed
                except asyncio.CancelledError:
                    listener.on_disconnected()
                    raise
                self._close_session(session)
                listener.on_disconnected()
            if session is not None and (loop.time() - started_s) * 1000 > longest_ms:
                pauses = 0
            await self._clock.sleep_s(backoff(first_ms, longest_ms, pauses) * (0.5 + self._rng.random()) / 1000)
            pauses += 1

    async def _connect(
        self, listener: BusListener, subscriptions: Sequence[str], closed: asyncio.Future[bool]
    ) -> Session | None:
        """Return a session once the broker has confirmed it; None if the broker is not reachable."""
        network = self._network
        broker = self._broker
        session = Session(
            client=self._node_id,
            machine=self._machine,
            subscriptions=subscriptions,
            will=listener.will(),
            deliver=lambda message: self._receive(session, listener, message),
            closed=lambda: _set_result(closed),
            to_client=Stream(network, BROKER, self._machine),
            to_broker=Stream(network, self._machine, BROKER),
        )
        self._attempt = session
        connected = self._new_future()

        def accept() -> None:
            session.to_client.send("connack", lambda: _set_result(connected))
            broker.connect(session)

        def on_connect() -> None:
            if broker.is_up:
                broker.act(accept)
            else:
                session.to_client.send("refused", lambda: _set_result(connected, False))

        session.to_broker.send("connect", on_connect)
        try:
            async with asyncio.timeout(self._limits.broker_timeout_s):
                if await connected:
                    return session
        except TimeoutError:
            pass
        self._close_session(session)
        return None

    def _close_session(self, session: Session) -> None:
        """Close the socket. The broker publishes the will when it notices."""
        self._session = self._attempt = None
        self._early_messages.clear()
        session.to_client.close()
        session.to_broker.send("reset", lambda: self._broker.act(lambda: self._broker.lose(session)))

    def _receive(self, session: Session, listener: BusListener, message: Message) -> None:
        cpu = self._cpu
        if cpu is None:
            self._call_in_process(self._on_message, session, listener, message)
        else:
            cpu.run(cpu.gossip_us(message), self._call_in_process, self._on_message, session, listener, message)

    def _on_message(self, session: Session, listener: BusListener, message: Message) -> None:
        if self._session is session:
            listener.on_message(message)
        elif self._attempt is session:
            self._early_messages.append(message)

    def _new_future(self) -> asyncio.Future[bool]:
        return asyncio.get_running_loop().create_future()


def _set_result(future: asyncio.Future[bool], value: bool = True) -> None:
    if not future.done():
        future.set_result(value)
