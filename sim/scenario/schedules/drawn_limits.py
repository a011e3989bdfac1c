"""The limits of the nodes that explorations draw, each with values so small that runs reach them.

Every limit in ``nodes.config.Limits`` is drawn, or ``tests/sim/scenario/schedules/test_drawn_limits.py`` says why it isn't.
"""

from collections.abc import Mapping

from sim.engine.randomness import Randomness

_LIMIT_SHARE = 0.25

TINY: dict[str, tuple[int, ...]] = {
    "mailbox_capacity": (1, 2, 4),
    "mailbox_burst": (1, 2),
    "requests_max": (4, 8, 16),
    "segment_records": (1, 2, 5),
    "request_timeout_ms": (200, 1_000),
    "answers_recent": (1, 4, 32),
    "keys_known": (1, 10, 100),
    "alarms_burst": (1, 2),
    "gossip_flush_ms": (10, 1_000),
    "digest_ms": (100, 5_000),
    "point_gossip_ms": (10, 5_000),
    "gossip_items_max": (1, 3),
    "busy_windows_max": (1, 2),
    "peer_requests_max": (1, 3),
    "trips_max": (2, 5),
    "trip_decide_ms": (5_000,),
    "trip_candidates_max": (1, 2),
    "in_doubt_after_ms": (100, 1_000),
    "in_doubt_at_once": (1, 2),
    "breaker_failures": (1, 2),
    "pull_items": (1, 2),
    "pull_events_max": (1, 10),
    "attest_events": (1, 5),
}
"""Limits that every exploration draws."""

TINY_IN_SHORT_SEEDS: dict[str, tuple[float, ...]] = {
    "answer_retention_s": (20, 60),
    "optimistic_tries": (1, 2),
    "drain_s": (0.01, 1.0),
    "anti_entropy_ms": (500, 2_000),
    "anti_entropy_retry_ms_max": (2_000, 10_000),
    "pull_pause_ms": (1, 500),
    "pull_timeout_ms": (3_000,),
    "fork_check_pause_ms": (1_000,),
    "probe_interval_ms": (4_000,),
    "indirect_probes": (1,),
    "probes_at_once": (1, 2),
    "suspicion_mult": (1, 2),
    "suspicion_max_mult": (1, 2),
    "news_max": (1, 2),
    "farewell_ms": (10,),
    "breaker_patience_ms": (100,),
    "breaker_pause_ms": (100,),
    "breaker_pause_ms_max": (1_000,),
    "page_size": (1, 2),
    "list_ms": (200,),
    "list_peers_at_once": (1, 2),
    "lists_max": (1, 2),
    "validity_ms": (15_000,),
    "feed_ms": (10, 2_000),
    "cell_overlap_ms": (30_000,),
    "home_find_ms": (50,),
    "home_wait_ms": (600,),
    "home_marks_max": (4, 20),
}
"""Further limits that short seeds draw.

Most are times, which would multiply the cost of a long seed. The audit reads those on which a promise depends from the run.
"""


def draw_limits(randomness: Randomness, tiny: Mapping[str, tuple[float, ...]]) -> dict[str, float]:
    """Return a value for about a quarter of the limits in ``tiny``, each from separate random streams."""
    return {
        name: randomness.stream("swarm", f"size.{name}").choice(values)
        for name, values in tiny.items()
        if randomness.stream("swarm", f"limit.{name}").random() < _LIMIT_SHARE
    }
