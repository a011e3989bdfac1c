"""Interprets a node's response for the client (``RequestOutcome``) and for the history (``recorded_response``)."""

from typing import Any

import orjson

from nodes.domain.frozen import statically_frozen
from nodes.responses.response import PointVersion, Response
from sim.records.history import Json

_UNKNOWN_OUTCOMES = frozenset({"owner-timeout", "deadline-exceeded", "store-failed", "internal-error", "outcome-lost"})
"""Problem types after which the request may still have taken effect."""
_NOT_EXECUTED = frozenset(
    {"point-busy", "node-busy", "draining", "owner-unreachable", "forked", "deadline-passed", "unknown-node"}
)
"""Problem types after which the same request may be repeated, because nothing was decided."""
_PROBLEM_PREFIX = "urn:recarga:problem:"
_ACCEPTED_STATUS = 202
IN_LINE = "in-line"
"""Error code used in place of a problem type: the request has reserved nothing, and the driver has a waiting entry."""


@statically_frozen
class RequestOutcome:
    """Outcome of a request, in the history's terms (Jepsen's): ``ok``, ``fail`` (no effect) or ``info`` (unknown)."""

    kind: str
    status: int = 0
    body: Any = None
    """The response's body as JSON data."""
    error: str = ""
    retry_after_s: float = 0.0
    version: PointVersion | None = None
    """The point's version, from the response's ETag."""

    @property
    def may_be_retried(self) -> bool:
        """Whether the same request, with the same key, should be sent again, to this or another node."""
        return self.needs_another_node or self.error in _NOT_EXECUTED

    @property
    def is_under_way(self) -> bool:
        """Whether the node accepted the request and has not decided yet (202). The decision can be read later."""
        return self.status == _ACCEPTED_STATUS

    @property
    def needs_another_node(self) -> bool:
        """Whether the node that was asked cannot help now."""
        is_open = self.kind == "info" and self.error != "outcome-lost"  # no node will ever tell that outcome
        return is_open or self.error in ("unreachable", "draining")


def read_response(response: Response) -> RequestOutcome:
    """Return the outcome that a response means for the client."""
    try:
        body = response.json() if response.body else None
    except orjson.JSONDecodeError:
        body = None
    retry_after_s = float(response.retry_after_s or 0)
    if response.status == _ACCEPTED_STATUS and isinstance(body, dict):
        if "wait_until_ms" in body:  # a waiting entry
            return RequestOutcome("fail", response.status, body, IN_LINE)
        return RequestOutcome("info", response.status, body, "not-decided", retry_after_s)
    if response.status < 400 and isinstance(body, dict):
        return RequestOutcome("ok", response.status, body, version=response.version)
    if response.status < 400:
        return RequestOutcome("info", response.status, None, "unreadable", retry_after_s)
    slug = str(body.get("type", "")).removeprefix(_PROBLEM_PREFIX) if isinstance(body, dict) else "no-problem"
    unknown = slug in _UNKNOWN_OUTCOMES or (slug == "no-problem" and response.status >= 500)
    return RequestOutcome("info" if unknown else "fail", response.status, body, slug, retry_after_s, response.version)


_RECORDED_MEMBERS: dict[str, tuple[str, ...]] = {
    "reserve": ("id", "status", "driver_id", "start_ms", "end_ms", "price_per_kwh_minor"),
    "move": ("id", "status", "start_ms", "end_ms", "price_per_kwh_minor"),
    "cancel": ("id", "status", "released_ms"),
    "start": ("id", "reservation_id", "started_ms", "status"),
    "meter": ("id", "energy_wh", "status"),
    "stop": ("id", "energy_wh", "cost_minor", "status", "ended_ms"),
    "operate": ("id", "status", "price_per_kwh_minor", "maintenance", "fault"),
}
"""Members of a response's body that the history keeps, by kind of request."""
_RECORDED_READS: dict[str, tuple[str, ...]] = {
    "reservation": ("id", "status", "driver_id", "start_ms", "end_ms"),
    "calendar": ("busy",),
}
"""Members of a read's response that the history keeps, by kind of record. Points are handled in ``recorded_response``."""
_TRIP_MEMBERS = ("id", "status", "driver_id", "stops", "reason", "failed_stop")
"""Members of a trip that the history keeps. Stops are recorded exactly as the node returned them."""
_TRIP_PROBLEM_MEMBERS = ("stop", "reason", "next_free_start_ms")
"""Members of a trip's refusal that the history keeps: the failed stop, the reason, and the point's next free time."""


def recorded_response(f: str, kind: str, body: Any, asked: Json) -> Json | None:
    """Return the part of a response's body that the history keeps. ``asked`` is the request's recorded value."""
    if not isinstance(body, dict):
        return None
    kept = _RECORDED_MEMBERS.get(f)
    if kept is not None and kind == "ok":
        return {name: body.get(name) for name in kept}
    if is_of_trip(f, asked):
        return _recorded_trip(body)
    if "wait_until_ms" in body:
        return {"entry": body.get("id"), "entry_status": body.get("status")}
    if kind != "ok":
        return {"next_free_start_ms": body["next_free_start_ms"]} if body.get("next_free_start_ms") else None
    if f == "read" and asked.get("what") in _RECORDED_READS:
        return {name: body.get(name) for name in _RECORDED_READS[asked["what"]]}
    if f == "read" and "items" not in body:  # a single record
        shown = {"status": body.get("status"), "session_id": body.get("session_id")}
        if body.get("retired_ms") is not None:
            shown["retired_ms"] = body["retired_ms"]
        return shown | {name: body[name] for name in ("as_of_ms", "stale") if name in body}
    # The rest are lists: of a driver's bookings, of all points in a circle, or of a search.
    items = body["items"]
    if asked.get("what") in ("reservations", "sessions"):
        ids = [item["id"] for item in items]
        missing = [missing_node["node"] for missing_node in body["missing"]]
        return {"ids": ids, "missing": missing, "is_whole": body["next_cursor"] is None}
    if "circle" in asked:
        return {"count": len(items), "points": [item["id"] for item in items], "missing": len(body.get("missing", ()))}
    return {"count": len(items), "stale": len([item for item in items if item.get("stale")])}


def is_of_trip(f: str, asked: Json) -> bool:
    """Whether a request plans, cancels or reads a trip."""
    return f in ("trip", "cancel_trip") or (f == "read" and asked.get("what") == "trip")


def trip_of(f: str, body: Any) -> str | None:
    """Return the id of the trip that a plan's response refers to, also if it was refused or is still undecided."""
    if f != "trip" or not isinstance(body, dict):
        return None
    found = body.get("trip_id") if "type" in body else body.get("id")  # only a problem has a type
    return found if isinstance(found, str) else None


def _recorded_trip(body: Json) -> Json | None:
    """Return what the history keeps of a trip, or of a trip's refusal, which has no stops."""
    if "stops" not in body:
        return {name: body[name] for name in _TRIP_PROBLEM_MEMBERS if body.get(name) is not None} or None
    return {name: body[name] for name in _TRIP_MEMBERS if body.get(name) is not None}
