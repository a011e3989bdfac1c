"""The page on settings and limits: what an operator can set, and the fixed limits that users run into.

The limits are chosen here. Their values are read from the source, and replace ``{}`` in their sentences.
"""

from collections.abc import Iterator
from importlib import import_module
from typing import Any

from docs._tools._markdown import table
from nodes.config import Limits

_OPTIONS = {
    ("--max-connections", "connections_max"): (
        "A node keeps at most this many connections open, including those of stations. The default is {:,}. "
        "Further ones get 503."
    ),
    ("--max-connections-per-address", "connections_per_address_max"): (
        "One IP address may have at most this many connections open, not counting accepted stations. "
        "The default is {:,}, or half of `--max-connections` if that is less."
    ),
    ("--trusted-proxy", "trusted_proxies"): (
        "For a request from one of these proxies, every limit per address applies to the address in the "
        "request's `X-Forwarded-For`. By default no proxy is trusted."
    ),
    ("--bill-wait", "bill_wait_s"): (
        "If a station doesn't report the end of a charge, the node bills it this many seconds after the last report. "
        "The default is {:,}. A later report corrects the bill with a credit."
    ),
    ("--offline-alert", "alert_offline_s"): (
        "An alert opens when a station has been disconnected for this many seconds. The default is {:,}, "
        "which is longer than a restart takes."
    ),
}
"""The options of ``recarga node`` that change a field of ``Limits``, each with that field and its description."""

_FIXED = {
    "Requests": {
        "body_bytes_max": "A request's body may have {}. A larger one gets 413.",
        "request_timeout_ms": "A request that names no timeout times out after {}.",
        "request_timeout_ms_max": "A request may ask for a timeout of up to {}.",
        "mailbox_capacity": "Up to {} requests may wait for one charging point. Further ones get 429.",
        "requests_max": "Up to {} requests may wait for all points of a node. Further ones get 503.",
        "answer_retention_s": "A node keeps the response to a request with an idempotency key for {}.",
        "page_size": "A page of a list has {} items, unless the request names a `limit`.",
        "page_size_max": "A page of a list has at most {} items.",
        "nodes.features.billing.totals:TOTALS_MAX": "A response of `/v1/totals` has at most {} rows.",
        "export_s": "An export of the database may take {}.",
        "stream_backlog": (
            "A node closes an event stream when {} events wait for its reader. The reader can reconnect and resume."
        ),
        "nodes.features.trips.schemas:STOPS_MAX": "A trip has at most {} stops.",
        "trip_decide_ms": "A trip that isn't decided within {} is aborted.",
    },
    "What a node stores": {
        "points_max": "A node owns at most {} charging points.",
        "nodes.domain.waiting.line:ENTRIES_MAX": "A node's waiting lines have at most {} entries in all.",
        "nodes.domain.waiting.line:DRIVER_ENTRIES_MAX": "A driver has at most {} waiting entries at a node.",
        "nodes.features.stations.registry:STATIONS_MAX": "A node stores at most {} stations.",
        "nodes.features.stations.registry:CARDS_MAX": "A node stores at most {} cards.",
        "nodes.domain.tariffs.catalog:TARIFFS_MAX": "A node has at most {} tariffs, and as many groups of drivers.",
        "nodes.domain.tariffs.catalog:GROUP_DRIVERS_MAX": "A group has at most {} drivers.",
        "nodes.features.partners.agreements:PARTNERS_MAX": "A node has at most {} partners, including unanswered offers.",
        "nodes.features.drivers.invitations:_INVITATIONS_MAX": "A node stores at most {} open invitations and devices in all.",
        "nodes.features.drivers.blocks:_NOTICES_MAX": "A node stores at most {} blocks, sign-outs and erasures in all.",
        "nodes.auth.keys:KEYS_MAX": "A key file has at most {} keys.",
        "nodes.auth.revocations:REVOKED_MAX": "A key file revokes at most {} tokens. To revoke more, remove their key.",
    },
    "Stations and sites": {
        "nodes.config:CALL_TIMEOUT_S": "A station has {} to respond to a command.",
        "nodes.domain.stations.readings:READINGS_MAX": (
            "A node keeps the first {} meter readings of a session. It thins out later readings, and always keeps "
            "the final reading."
        ),
        "nodes.sites.decision:TIME_LIMIT_S": (
            "A scheduler of your own has {} for one decision. If it takes longer, a built-in one decides instead."
        ),
        "nodes.features.site_power.routes:_GRID_LIMITS_MAX": "A site has at most {} current or future grid limits.",
        "nodes.features.series_files.sources:_BYTES_MAX": "A file of prices, load or solar power may have {} when it is unpacked.",
        "nodes.features.series_files.sources:_ROWS_MAX": (
            "A file of prices, load or solar power may have {} rows, which is more than a year in minutes."
        ),
    },
    "Alerts": {
        "alert_disk_bytes": "The alert about a filling disk opens only if less than {} is free.",
        "alert_disk_share": "The alert about a filling disk opens only if less than {} of the disk is free.",
        "alert_no_standby_s": "An alert opens when no standby has been able to take over for {}.",
        "webhook_timeout_s": "The receiver of a webhook has {} to respond.",
        "webhook_keep_s": "A node retries an undelivered webhook for {}, to outlast a weekend.",
    },
    "Gossip": {
        "gossip_flush_ms": "A node publishes its changed points at most every {}.",
        "point_gossip_ms": "A node publishes a point's state to all subscribers at most once in {}.",
        "validity_ms": (
            "Subscribers may rely on a node's published states for {} without hearing from it. "
            "The node renews them three times as often, so two messages may be lost."
        ),
        "anti_entropy_ms": (
            "A node that has missed gossip asks the points' owner for the missing changes after about {}. "
            "Messages that were only late have arrived by then."
        ),
        "probe_interval_ms": "A node pings one peer every {}. Pings are also how it notices that a peer is down.",
    },
    "Networks and standbys": {
        "peers_max": "A node knows at most {} other nodes, and ignores further ones.",
        "view_points_max": "A node holds at most {} points of other nodes, and ignores further ones.",
        "small_network_nodes": "In a network of up to {} nodes, every node holds all points. A larger one forwards searches.",
        "home_marks_max": (
            "In a large network, a node keeps at most {} records of the nodes at which drivers have bookings. A "
            "node that needs more than its share of these records is asked whenever any driver's bookings are "
            "listed."
        ),
        "list_ms": (
            "When a driver's bookings are listed, other nodes have {} to return their part. Slower nodes are "
            "named in `missing`."
        ),
        "takeover_silence_s": "A standby replaces a serving process that has been silent for {}.",
    },
    "Simulations": {
        "sim.studies.experiments.grid:CELLS_MAX": "A sweep has at most {} cells, which are combinations of settings.",
        "sim.scenario.site_power.sites:CHARGERS_MAX": "A scenario's site has at most {} chargers of one kind.",
        "sim.scenario.schedules.plan:FAULTS_MAX": "A run has at most {} faults. If a fault rate yields more, the rest are dropped.",
        "sim.studies.explore.task:SEED_CPU_S_MAX": "One seed of an exploration may take {} of CPU time.",
    },
}
"""By subject, the sentence of each limit. A limit is a field of ``Limits``, or a constant as ``module:NAME``."""

_TIME_UNITS = (("h", 3_600_000), ("min", 60_000), ("s", 1_000), ("ms", 1))
_SIZE_UNITS = (("GB", 10**9), ("MiB", 2**20), ("KiB", 2**10), ("bytes", 1))


def page() -> Iterator[str]:
    """Yield the paragraphs of the page."""
    yield "# Settings and limits"
    yield (
        "An operator sets a node up with the [options of `recarga node`](commands.md#recarga-node), or with their\n"
        "environment variables. This page has the options that change a limit, and the fixed limits that you may run into.\n"
        "[Security](security.md#limits) has the limits of HTTP connections and request rates, and\n"
        "[OCPP](ocpp.md#security-and-limits) those of stations' messages."
    )
    yield "## Limits that an operator can set"
    rows = [(f"`{option}`", sentence.format(_value(field))) for (option, field), sentence in _OPTIONS.items()]
    yield table(("option", "meaning"), rows)
    yield "## Fixed limits"
    yield (
        "No option changes these. A name in lower case is a field of `Limits` in `nodes/config.py`, which also has a node's\n"
        "internal limits, each with its reason. To try another value of such a field in a simulation, set it in the\n"
        "scenario's [`virtual.limits`](scenario_keys.md#virtual). The name ends with the unit to use there: `_s` is\n"
        "seconds, `_ms` milliseconds."
    )
    for subject, sentences in _FIXED.items():
        yield f"### {subject}"
        rows = [(sentence.format(_with_unit(limit)), _place(limit)) for limit, sentence in sentences.items()]
        yield table(("limit", "in the source"), rows)


def _value(limit: str) -> Any:
    """Return a limit's value. One that has moved or is gone raises an error."""
    module, _, name = limit.rpartition(":")
    return getattr(import_module(module) if module else Limits(), name)


def _place(limit: str) -> str:
    module, _, name = limit.rpartition(":")
    return f"`{name}` in `{module}`" if module else f"`{name}`"


def _with_unit(limit: str) -> str:
    """Return a limit's value in the unit that a reader expects. Its name tells what it measures."""
    value = _value(limit)
    words = limit.rpartition(":")[2].lower().split("_")
    if "ms" in words:
        return _in_largest_unit(value, _TIME_UNITS)
    if "s" in words:
        return _in_largest_unit(value * 1_000, _TIME_UNITS)
    if "bytes" in words:
        return _in_largest_unit(value, _SIZE_UNITS)
    if "share" in words:
        return f"{value * 100:g} %"
    return f"{value:,}"


def _in_largest_unit(value: float, units: tuple[tuple[str, int], ...]) -> str:
    unit, size = next((unit, size) for unit, size in units if value % size == 0)
    return f"{int(value // size):,} {unit}"
