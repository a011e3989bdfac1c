"""The simulated network and its name resolution.

Messages are delayed, and may be lost, duplicated, reordered or blocked by partitions.

If no link loses or duplicates messages, each link draws 2,048 latencies from its distribution, and every message picks
one of them. So a latency that is rarer than about 1 in 2,000 may not occur on such a link.
"""

from array import array
from collections import Counter
from collections.abc import Callable, Sequence
from contextvars import Context, copy_context
from functools import partial
from hashlib import blake2b
from random import Random
from struct import Struct
from typing import Protocol
from zlib import crc32

from sim.engine.loop import VirtualLoop
from sim.scenario.distribution import Distribution
from sim.scenario.faults import Delay, Duplicate, Loss, OneWay, Partition, Reorder
from sim.scenario.virtual import Link, Virtual

_NUMBER_SEPARATOR = "~"
"""Separates a node's id from the machine's number. Not allowed in ids."""


def machine_name(node_id: str, number: int) -> str:
    """Return the name of a node's machine. The first machine is named like the node; later machines have a number."""
    return node_id if number == 1 else f"{node_id}{_NUMBER_SEPARATOR}{number}"


def node_on(machine: str) -> str:
    """Return the node that runs, or ran, on a machine. Broker and vehicles are returned unchanged."""
    return machine.partition(_NUMBER_SEPARATOR)[0]


def machine_number(machine: str) -> int:
    """Return the number of a node's machine, counted from 1."""
    return int(machine.partition(_NUMBER_SEPARATOR)[2] or 1)


def url_of(machine: str) -> str:
    """Return the URL of the process on a machine."""
    return f"http://{machine}.test:9000"


class Chance:
    """Random numbers keyed by a label, so that one more message does not change the random numbers of others."""

    def __init__(self, seed: int, name: str) -> None:
        self._key = f"{seed}/{name}".encode()[:64]
        self._rng = Random(0)  # noqa: S311 - a simulation wants to repeat

    def number(self, label: str) -> int:
        """Return the label's random number in [0, 2**64): cheap, and sufficient for one or two decisions."""
        return int.from_bytes(blake2b(label.encode(), digest_size=8, key=self._key).digest(), "big")

    def of(self, label: str) -> Random:
        """Return a generator seeded with the label, valid until the next call."""
        self._rng.seed(self.number(label))
        return self._rng


def number_of(label: str, start: int = 0) -> int:
    """Return the checksum of a label, which distinguishes the messages of one instant.

    The checksum of ``a + b`` is ``number_of(b, number_of(a))``.
    """
    return crc32(label.encode(), start)


class Cut(Protocol):
    """A partition between machines. (Faults of scenarios are between nodes, which may have had several machines.)"""

    def cuts(self, sender: str, receiver: str) -> bool:
        """Whether messages from one machine to the other are dropped."""


Disturbance = Partition | OneWay | Loss | Delay | Duplicate | Reorder

_HEALTHY_LATENCY_S = 0.01
_RETRANSMIT_S = (0.2, 3.0)
"""Range of TCP's retransmission timeout."""
_TABLE_BITS = 11
_TABLE_SHIFT = 64 - _TABLE_BITS
_TABLE_MASK = (1 << _TABLE_BITS) - 1
_LOOPBACK_S = 0.00005
"""Latency between processes on the same host."""
_pack_time_and_number = Struct("<dI").pack
_MIXING = 0x9E3779B97F4A7C15
"""Fibonacci hashing: 2**64 divided by the golden ratio (Knuth, The Art of Computer Programming, 6.4)."""


class Network:
    """Delivers messages between machines.

    ``faults`` are the active faults of the scenario, and apply to every machine of the named nodes. ``cuts`` are
    partitions between single machines. Messages are delivered in the network's own context, and so arrive even if the
    sender has died.
    """

    def __init__(self, loop: VirtualLoop, virtual: Virtual, chance: Chance) -> None:
        self.loop = loop
        self.context: Context = copy_context()
        self.counts: Counter[str] = Counter()
        self.messages = 0
        self.faults: list[Disturbance] = []
        self.cuts: list[Cut] = []
        self.is_healed = False
        """Set after the safety phase: links keep their latency, but lose and duplicate nothing."""
        self._latency = virtual.latency_ms
        self._latencies_s = _draw_latencies_s(self._latency, chance.of("usual latencies"))
        self._link_latencies_s: dict[int, Sequence[float]] = {}
        """The table of latencies of each link, by the link's ``id``, drawn at the link's first message."""
        self._pairs: dict[tuple[str, str], int] = {}
        self._links: dict[tuple[str, str], Link] = {
            (sender, receiver): link
            for link in reversed(virtual.links)  # the first that fits counts
            for sender in link.from_
            for receiver in link.to
        }
        self._has_lossy_links = any(link.loss_share or link.duplicate_share for link in virtual.links)
        self.chance = chance

    def carry[*Ts](
        self,
        sender: str,
        receiver: str,
        label: str,
        arrive: Callable[[*Ts], None],
        *arguments: *Ts,
        reliable: bool = False,
        on_copy: Callable[[], None] | None = None,
        after_s: float = 0.0,
    ) -> None:
        """Deliver a message: ``arrive`` is called with the arguments after the latency.

        ``label`` and time seed the message's random numbers. A ``reliable`` message is part of a TCP stream: delayed
        instead of lost, never duplicated, and only stopped by partitions. ``on_copy`` is called if the message will
        arrive twice. The message leaves after ``after_s``.
        """
        self.messages += 1
        if sender == receiver:
            self.loop.schedule(after_s + _LOOPBACK_S, arrive, *arguments)
        elif not (self.faults or self.cuts or self._has_lossy_links):
            latencies_s = self._latencies_between(node_on(sender), node_on(receiver))
            latency_s = latencies_s[self._table_index(self.pair(sender, receiver), number_of(label))]
            self.loop.schedule(after_s + latency_s, arrive, *arguments)
        else:
            now_s: float = self.loop.environment._now  # noqa: SLF001 - hot path: the property is slower
            label_at_time = f"{now_s!r} {sender}>{receiver} {label}"
            deliver = partial(arrive, *arguments)
            self._carry_with_faults(sender, receiver, label_at_time, deliver, reliable, on_copy, after_s)

    def carry_undisturbed[*Ts](
        self, pair: int, which: int, arrive: Callable[[*Ts], None], *arguments: *Ts, after_s: float = 0.0
    ) -> None:
        """Deliver a message like ``carry``, but faster, between two hosts while the network ``is_undisturbed``.

        See ``latency_s`` for ``pair`` and ``which``.
        """
        self.messages += 1
        self.loop.schedule_call(after_s + self.latency_s(pair, which), arrive, arguments)

    @property
    def is_undisturbed(self) -> bool:
        """Whether there are no faults, cuts or special links: then only the latency matters, which has a fast path."""
        return not self.faults and not self._links and not self.cuts

    def speed_up(self) -> None:
        """Give all links a short latency, so that nothing excuses a timeout in the liveness phase."""
        self._links = {}
        self._has_lossy_links = False
        self._latencies_s = array("d", [min(latency_s, _HEALTHY_LATENCY_S) for latency_s in self._latencies_s])

    def pair(self, sender: str, receiver: str) -> int:
        """Return a number that identifies a pair of hosts, to seed the latencies of its messages."""
        number = self._pairs.get((sender, receiver))
        if number is None:
            number = self.chance.number(f"{sender}>{receiver}") & 0xFFFF_FFFF
            self._pairs[sender, receiver] = number
        return number

    def latency_s(self, pair: int, which: int) -> float:
        """Return the latency of a message sent now without disturbances. ``which`` (below 2**32) distinguishes
        messages of one instant.
        """
        return self._latencies_s[self._table_index(pair, which)]

    def is_cut(self, sender: str, receiver: str) -> bool:
        """Whether a partition blocks messages from one machine to the other."""
        if not self.cuts and not self.faults:
            return False
        if any(cut.cuts(sender, receiver) for cut in self.cuts):
            return True
        nodes = node_on(sender), node_on(receiver)
        return any(isinstance(fault, Partition | OneWay) and fault.cuts(*nodes) for fault in self.faults)

    def _table_index(self, pair: int, which: int) -> int:
        """Return the position in a table of latencies that belongs to a message sent now."""
        now_s: float = self.loop.environment._now  # noqa: SLF001 - hot path: the property is slower
        mixed = crc32(_pack_time_and_number(now_s, which), pair) * _MIXING
        return mixed >> _TABLE_SHIFT & _TABLE_MASK

    def _latencies_between(self, sender: str, receiver: str) -> Sequence[float]:
        """Return the table of latencies from one node to another."""
        link = self._links.get((sender, receiver))
        if link is None or link.latency_ms is None:
            return self._latencies_s
        if id(link) not in self._link_latencies_s:
            rng = self.chance.of(f"latencies {link.from_[0]}>{link.to[0]}")
            self._link_latencies_s[id(link)] = _draw_latencies_s(link.latency_ms, rng)
        return self._link_latencies_s[id(link)]

    def _carry_with_faults(
        self,
        sender: str,
        receiver: str,
        label_at_time: str,
        arrive: Callable[[], None],
        reliable: bool,
        on_copy: Callable[[], None] | None,
        after_s: float,
    ) -> None:
        if self.is_cut(sender, receiver):
            self.counts["cut"] += 1
            return
        rng = self.chance.of(label_at_time)
        sender = node_on(sender)
        receiver = node_on(receiver)
        link = self._links.get((sender, receiver))
        delay_s = after_s + self._delay_s(link, sender, receiver, rng)
        if rng.random() < self._share(Loss, link.loss_share if link else 0.0, sender, receiver):
            self.counts["lost"] += 1
            if not reliable:
                return
            delay_s += rng.uniform(*_RETRANSMIT_S)
        self.loop.schedule(delay_s, arrive)
        if not reliable and rng.random() < self._share(
            Duplicate, link.duplicate_share if link else 0.0, sender, receiver
        ):
            self.counts["duplicated"] += 1
            if on_copy is not None:
                on_copy()
            self.loop.schedule(delay_s + self._delay_s(link, sender, receiver, rng), arrive)

    def _delay_s(self, link: Link | None, sender: str, receiver: str, rng: Random) -> float:
        latency = self._latency if link is None or link.latency_ms is None else link.latency_ms
        delay_ms = max(0.0, latency.draw(rng))
        for fault in self.faults:
            if isinstance(fault, Delay) and _affects(fault.hosts, sender, receiver):
                delay_ms += max(0.0, fault.delay_ms.draw(rng))
            elif isinstance(fault, Reorder) and _affects(fault.hosts, sender, receiver) and rng.random() < fault.share:
                delay_ms += max(0.0, fault.delay_ms.draw(rng))
                self.counts["reordered"] += 1
        return delay_ms / 1000

    def _share(self, kind: type[Loss | Duplicate], share: float, sender: str, receiver: str) -> float:
        if self.is_healed:
            return 0.0
        for fault in self.faults:
            if isinstance(fault, kind) and _affects(fault.hosts, sender, receiver):
                share = 1 - (1 - share) * (1 - fault.share)
        return share


def _draw_latencies_s(latency_ms: Distribution, rng: Random) -> Sequence[float]:
    """Return a table of latencies. Picking a latency from the table is four times as fast as drawing one."""
    return array("d", [max(0.0, latency_ms.draw(rng)) / 1000 for _ in range(1 << _TABLE_BITS)])


def _affects(hosts: Sequence[str] | None, sender: str, receiver: str) -> bool:
    return not hosts or sender in hosts or receiver in hosts


_STALE_SHARE = 0.5
"""Share of lookups that return a name's previous target after a change, as from a stale DNS cache."""


class Addresses[H]:
    """Name resolution from URLs to machines. After a change, some lookups return the previous machine."""

    def __init__(self, rng: Random) -> None:
        self._rng = rng
        self._current: dict[str, H] = {}
        self._previous: dict[str, H] = {}

    def assign(self, url: str, host: H) -> None:
        """Assign a URL to a host. Some lookups find the previous host until ``forget``."""
        before = self._current.get(url)
        if before is not None:
            self._previous[url] = before
        self._current[url] = host

    def forget(self, url: str, host: H) -> None:
        """Stop lookups from finding a host that has been replaced."""
        if self._previous.get(url) is host:
            del self._previous[url]

    def find(self, url: str) -> H | None:
        """Return the host at a URL, or None."""
        before = self._previous.get(url)
        if before is not None and self._rng.random() < _STALE_SHARE:
            return before
        return self._current.get(url)
