"""Which version a command's ``if_version`` is compared with."""

from nodes.actors.responses import POINT_COMMANDS, may_touch
from nodes.domain.charging_rules import plug_in
from nodes.domain.commands import PlugIn, StateNeeds
from nodes.domain.events import SessionStarted
from nodes.domain.point import Point
from nodes.domain.refusals import Refusal
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.requests.actions import Action
from nodes.responses.record_json import needs_version, settings_version


def present_version(action: Action, point: Point, subject: Reservation | Session | None, now_ms: int) -> int | None:
    """Return the version of what a command would change, or None if the command's own rule refuses it anyway.

    ``subject`` is the reservation or session that the command names. A caller who may not read the subject learns nothing.
    """
    if isinstance(action, POINT_COMMANDS):
        return settings_version(point)
    if isinstance(action, PlugIn):
        return _version_to_start(point, action, now_ms)
    if subject is None or not may_touch(action, subject):
        return None
    if isinstance(subject, Reservation):
        return subject.seq
    if isinstance(action, StateNeeds):
        return needs_version(subject)
    # Each meter reading changes a session, so the version of the session's reservation counts.
    reservation = point.reservations.get(subject.reservation_id)
    return None if reservation is None else reservation.seq


def _version_to_start(point: Point, command: PlugIn, now_ms: int) -> int | None:
    """Return the version of the reservation that plugging in would use: 0 for a new one, and None if nothing would start."""
    decision = plug_in(point, command, now_ms)
    events = () if isinstance(decision, Refusal) else decision
    started = next((event for event in events if isinstance(event, SessionStarted)), None)
    if started is None:
        return None
    used = point.reservations.get(started.reservation_id)
    return 0 if used is None else used.seq
