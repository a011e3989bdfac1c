"""Tells whether a station still has reports to deliver. Commands that may destroy reports wait until it has none."""

from contextlib import suppress

from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.setting_calls import SettingCalls
from nodes.features.stations.ocpp.schemas import CallFailed

QUIET_S = 150
"""Quiet time after which a station's queue counts as empty.

It is longer than the pause before a station repeats a message for the second time, which is usually 120 s.
"""


def has_delivered(actor: StationActor, now_ms: int, quiet_s: float = QUIET_S) -> bool:
    """Whether a station has been ready for ``quiet_s``, and in that time sent nothing that may have been queued."""
    is_new = 0 <= now_ms - actor.ready_ms < quiet_s * 1000
    return actor.is_ready and not is_new and not is_delivering(actor, now_ms, quiet_s) and not actor.turn.locked()


def is_delivering(actor: StationActor, now_ms: int, quiet_s: float = QUIET_S) -> bool:
    """Whether a station has sent a report within the last ``quiet_s`` that may have come from its queue."""
    return 0 <= now_ms - actor.queued_ms < quiet_s * 1000  # below 0, the node's clock was set back


async def has_queue(link: SettingCalls) -> bool:
    """Whether a station says that it has queued reports. Only OCPP 2.0.1 can say so. Raises ``Disconnected``."""
    if not link.is_16:
        with suppress(CallFailed, TimeoutError):
            return (await link.send("GetTransactionStatus", {})).get("messagesInQueue") is True
    return False


def is_idle(actor: StationActor) -> bool:
    """Whether a station has no running transaction, and no transaction whose end it has yet to report.

    Stations report in order, so only the end of a point's last transaction can still come.
    """
    lasts = (point.session or point.ended_session for point in actor.connectors.points())
    has_session = any(last is not None and (last.ended_ms is None or last.is_open) for last in lasts)
    return not has_session and not actor.may_be_charging
