"""Gossip traffic of a node, by size of the network and by rate of requests.

Points per node and requests per point are constant. It runs in virtual time and counts messages, so the machine does not
matter; rounds differ by their seeds.
"""

from collections.abc import Callable
from statistics import median

from bench.interleave import Ratio, ratio
from bench.networks.gossip_run import POINTS_PER_NODE, Figures, measure
from bench.result import Options, Result, Row

_PER_POINT_S = 20.0
"""Requests per second and point: far more than messages, so that more requests only change their content."""
_RATES = (0.0, _PER_POINT_S, 2 * _PER_POINT_S)
_SECONDS = 3.0
_ROUNDS_MAX = 3

Key = tuple[int, float]


def run(options: Options) -> Result:
    """Run every size without requests, with some, and with twice as many."""
    sizes = sorted(options.nodes)
    rounds = min(options.rounds, _ROUNDS_MAX)
    turns = {
        (nodes, rate): [measure(nodes, rate, _SECONDS, seed) for seed in range(1, rounds + 1)]
        for nodes in sizes
        for rate in _RATES
    }
    return Result(
        f"Gossip: {POINTS_PER_NODE} points per node, {_PER_POINT_S:g} requests per second and point",
        [_row(key, figures) for key, figures in turns.items()],
        [*_growth(turns, sizes), *_doubling(turns, sizes[-1])],
        [
            "all figures are per node and second; received messages include a node's own, which the broker returns",
            "bytes are those of MQTT PUBLISH packets, without acknowledgements, TCP and IP",
        ],
    )


def _growth(turns: dict[Key, list[Figures]], sizes: list[int]) -> list[Ratio]:
    """Compare the largest network with the smallest."""
    small = turns[sizes[0], _PER_POINT_S]
    large = turns[sizes[-1], _PER_POINT_S]

    def grown(what: str, read: Callable[[Figures], float]) -> Ratio:
        name = f"{what}: with {sizes[-1]} nodes / with {sizes[0]} nodes (aim 1)"
        return ratio(name, list(map(read, large)), list(map(read, small)))

    return [
        grown("messages a node sends", lambda figures: figures.each(figures.traffic.sent)),
        grown("bytes a node sends", lambda figures: figures.each(figures.traffic.sent_bytes)),
        grown("messages a node receives per point of the network", lambda figures: figures.received_per_point),
    ]


def _doubling(turns: dict[Key, list[Figures]], nodes: int) -> list[Ratio]:
    """Compare twice the requests with the requests."""
    once = turns[nodes, _PER_POINT_S]
    twice = turns[nodes, 2 * _PER_POINT_S]

    def doubled(what: str, read: Callable[[Figures], float]) -> Ratio:
        name = f"{what}: at {2 * _PER_POINT_S:g} / at {_PER_POINT_S:g} requests per second and point, {nodes} nodes"
        return ratio(name, list(map(read, twice)), list(map(read, once)))

    return [
        doubled("changes", lambda figures: figures.traffic.changes),
        doubled("messages sent (aim 1)", lambda figures: figures.traffic.sent),
        doubled("bytes sent", lambda figures: figures.traffic.sent_bytes),
    ]


def _row(key: Key, turns: list[Figures]) -> Row:
    def middle(read: Callable[[Figures], float]) -> float:
        return median(map(read, turns))

    return {
        "nodes": key[0],
        "changes / point / s": round(middle(lambda one: one.each(one.traffic.changes) / POINTS_PER_NODE), 1),
        "messages sent": round(middle(lambda one: one.each(one.traffic.sent)), 1),
        "kB sent": round(middle(lambda one: one.each(one.traffic.sent_bytes) / 1000), 1),
        "sent / point": round(middle(lambda one: one.each(one.traffic.sent) / POINTS_PER_NODE), 2),
        "messages received": round(middle(lambda one: one.each(one.traffic.received))),
        "kB received": round(middle(lambda one: one.each(one.traffic.received_bytes) / 1000)),
        "requests to peers": round(middle(lambda one: one.each(one.traffic.peer_requests)), 2),
    }
