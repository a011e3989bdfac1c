"""Every limit of a node is drawn by explorations, or is exempted here with a reason."""

from dataclasses import fields

from nodes.config import Limits
from sim.scenario.schedules.drawn_limits import TINY, TINY_IN_SHORT_SEEDS

DRAWN_ELSEWHERE = "small_network_nodes bill_wait_s history_step_rows archive_events"
"""Limits that ``sim.scenario.schedules.swarm`` and ``sim.scenario.schedules.short_seeds`` draw together with their feature."""

EXEMPT = {
    "Simulated nodes have no sockets, and their requests are small.": (
        "body_bytes_max head_bytes_max headers_max pipelined_max head_timeout_s body_timeout_s stalled_timeout_s "
        "connections_max connections_per_address_max guest_body_bytes_max query_bytes_max trusted_proxies "
        "allowed_origins"
    ),
    "Simulated nodes have no keys, and so limit no rates.": (
        "tokens_remembered_max rate_driver rate_reader rate_operator rate_guest rate_names_max"
    ),
    "No simulated client opens an event stream over HTTP, exports a database, or removes a node.": (
        "export_s streams_max streams_driver_max streams_caller_max stream_backlog clearing_timeout_s"
    ),
    "The pages that clients and nodes ask for are drawn as page_size and pull_items.": "page_size_max",
    "Beyond these sizes a node drops points, nodes or messages by design, and promises no complete view.": (
        "points_max view_points_max peers_max gossip_backlog_points gossip_bytes_max pull_pages_max"
    ),
    "A shorter timeout would pass on the slow links and disks that stay after the last fault, or during a start.": (
        "request_timeout_ms_max broker_timeout_s probe_timeout_ms"
    ),
    "After this time a node rightly serves from an old backup, which the audit would report as lost changes.": (
        "fork_check_ms"
    ),
    "A scenario sets only limits that are single numbers. These are pairs of pauses between retries.": (
        "broker_retry_ms trip_retry_ms read_retry_s webhook_retry_s"
    ),
    "The times of a lease are safe only in their order, and no part of the core; the scenario takeovers tests them.": (
        "lease_renewal_s lease_s takeover_silence_s lease_patience_s handover_s"
    ),
    "Alerts and webhooks are no part of the core.": (
        "alert_offline_s alert_disk_bytes alert_disk_share alert_check_s alert_pause_s alert_no_standby_s "
        "webhook_alerts_max webhook_messages_max webhook_timeout_s webhook_keep_s"
    ),
    "The retention of history is no part of the core.": "history_pause_ms archive_check_s clock_jump_s",
}


def test_every_limit_is_drawn_or_exempt_for_one_reason():
    """Enter a new limit in ``sim/scenario/schedules/drawn_limits.py``. If the audit depends on the limit, add it to ``NodeLimits``."""
    named = [*TINY, *TINY_IN_SHORT_SEEDS, *DRAWN_ELSEWHERE.split(), *" ".join(EXEMPT.values()).split()]
    assert sorted(named) == sorted(field.name for field in fields(Limits))
