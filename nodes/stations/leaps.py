"""Converts the times in a station's reports to the time of a point that hasn't followed a leap of the node's clock.

The station may still have the time that the point has kept, or have taken the node's new time, or have had the right time
all along. A time in a report counts as whichever of the node's and the point's time it is nearer to.
"""

from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.domain.leap_rules import proven_ms
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.stations.transaction_rules import transaction_of
from nodes.ocpp.messages import StatusReport, TransactionReport
from nodes.stations.connectors import Connectors


def status_in_point_time(report: StatusReport, connectors: Connectors, node_actor: NodeActor) -> StatusReport:
    """Return a status with its time converted."""
    point = connectors.point(report.connector)
    if point is None or not point.behind_ms or report.at_ms is None:
        return report
    return replace(report, at_ms=_converted(report.at_ms, point, node_actor.point_time_ms(point.id)))


def report_in_point_time(report: TransactionReport, connectors: Connectors, node_actor: NodeActor) -> TransactionReport:
    """Return a report with its times converted. First, the point gets the skipped time that the report proves."""
    if not any(point.behind_ms for point in connectors.points()):
        return report
    point, session = _subject(report, connectors)
    if point is None or not point.behind_ms:
        return report
    if point.behind_ms > 0 and session is not None and session.is_open and report.readings:
        skipped_ms = proven_ms(point, session, *max(report.readings), node_actor.point_time_ms(point.id))
        if skipped_ms:
            node_actor.actors[point.id].fall_behind(-min(skipped_ms, point.behind_ms), point.leapt_to_ms)
    now_ms = node_actor.point_time_ms(point.id)
    readings = tuple((_converted(at_ms, point, now_ms), register_wh) for at_ms, register_wh in report.readings)
    samples = tuple(sample._replace(at_ms=_converted(sample.at_ms, point, now_ms)) for sample in report.samples)
    return replace(report, at_ms=_converted(report.at_ms, point, now_ms), readings=readings, samples=samples)


def _subject(report: TransactionReport, connectors: Connectors) -> tuple[Point | None, Session | None]:
    """Return a report's point and session, as far as the transaction's id or the connector names them."""
    for point in connectors.points():
        session = transaction_of(point, connectors.id, report.transaction_id or "")
        if session is not None and report.connector in (None, connectors.number_of(point.id)):
            return point, session
    return connectors.point(report.connector), None


def _converted(at_ms: int, point: Point, now_ms: int) -> int:
    """Return a station's time in the time of a point, which is ``now_ms`` at present."""
    by_node_ms = at_ms - point.behind_ms
    is_by_node = abs(by_node_ms - now_ms) < abs(at_ms - now_ms)
    return min(now_ms, by_node_ms if is_by_node else at_ms)
