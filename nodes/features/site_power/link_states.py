"""The state machine of a link: the states in which a point's limit can or cannot be changed. Pure."""

from enum import Enum, auto


class State(Enum):
    """The state of the link to a point."""

    READY = auto()
    """The point can be sent a limit."""

    # Of a station
    OFFLINE = auto()
    CALLING = auto()
    FAILED = auto()
    """The last call to the station was not accepted, and is repeated after a pause."""
    REPEATING = auto()
    CUT_OFF = auto()
    """Offline, with a call whose outcome is still to be recorded."""

    # Of an HTTP client
    UNASKED = auto()
    """The client has a session, and hasn't asked for its limit yet."""
    SILENT = auto()
    """The client hasn't asked for its limit in time."""
    UNACKNOWLEDGED = auto()
    LATE = auto()
    """The client hasn't acknowledged its limit in time."""


class Event(Enum):
    """An event in a link's state machine."""

    CONNECTED = auto()
    DISCONNECTED = auto()
    STARTED = auto()
    """A session has begun whose client knows no limit."""
    ASKED = auto()
    SENT = auto()
    ACCEPTED = auto()
    FAILED = auto()
    """A call was refused or not answered, or a client has missed its deadline."""
    RESET = auto()
    """The limit that failed is no longer wanted, or the session has changed."""


_S = State
_E = Event
STATION_TRANSITIONS: dict[State, dict[Event, State]] = {
    _S.OFFLINE: {_E.CONNECTED: _S.READY},
    _S.READY: {_E.SENT: _S.CALLING, _E.DISCONNECTED: _S.OFFLINE},
    _S.CALLING: {_E.ACCEPTED: _S.READY, _E.FAILED: _S.FAILED, _E.DISCONNECTED: _S.CUT_OFF},
    _S.FAILED: {_E.SENT: _S.REPEATING, _E.RESET: _S.READY, _E.CONNECTED: _S.READY, _E.DISCONNECTED: _S.OFFLINE},
    _S.REPEATING: {
        _E.ACCEPTED: _S.READY,
        _E.FAILED: _S.FAILED,
        _E.RESET: _S.CALLING,
        _E.CONNECTED: _S.CALLING,
        _E.DISCONNECTED: _S.CUT_OFF,
    },
    _S.CUT_OFF: {_E.ACCEPTED: _S.OFFLINE, _E.FAILED: _S.OFFLINE, _E.CONNECTED: _S.CALLING},
}
"""The next state, by state and event. An event that isn't listed leaves the state unchanged."""
CLIENT_TRANSITIONS: dict[State, dict[Event, State]] = {
    _S.READY: {_E.STARTED: _S.UNASKED, _E.SENT: _S.UNACKNOWLEDGED},
    _S.UNASKED: {_E.ASKED: _S.READY, _E.FAILED: _S.SILENT, _E.RESET: _S.READY},
    _S.SILENT: {_E.ASKED: _S.READY, _E.RESET: _S.READY},
    _S.UNACKNOWLEDGED: {_E.ACCEPTED: _S.READY, _E.FAILED: _S.LATE, _E.RESET: _S.READY},
    _S.LATE: {_E.ACCEPTED: _S.READY, _E.RESET: _S.READY},
}

REACHABLE = _S.READY, _S.CALLING, _S.UNACKNOWLEDGED
"""A point in these states can be expected to follow a new limit."""
FAILING = _S.FAILED, _S.REPEATING, _S.SILENT, _S.LATE
DISCONNECTED = _S.OFFLINE, _S.CUT_OFF
