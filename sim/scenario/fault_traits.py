"""The traits of a kind of fault: its words and effects, besides the fault's keys. The audit has knowledge of its own."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from sim.util.wording import duration, numeral, percent

type Parameters = Mapping[str, Any]
"""A fault's keys and values, as a history has recorded them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """The words and the effects of a kind of fault. The defaults describe a disturbance of the network."""

    name: str
    """The name in reports. A fault of a node gets ``of server1`` appended."""
    story: str
    """The fault's beginning in an exploration's timeline. A fault of a node gets the node's id as the subject."""
    details: Callable[[Parameters], str] = lambda _: ""
    """Puts the fault's parameters into words, such as ``20 % of all messages``."""
    real_modes: tuple[Literal["local", "containers"], ...] = ()
    """Where the fault works besides virtual runs."""
    signal: Literal["kill", "pause"] | None = None
    """The signal to the process of the node or the broker, if the fault consists of that signal."""
    needs_standbys: bool = False
    """Whether the fault makes every node run with a standby."""
    occupies: Literal["process", "clock", "broker"] | None = None
    """Drawn faults that occupy the same part don't overlap: a process that is down cannot be paused."""
    slows: Literal["requests", "trips", "nothing"] = "requests"
    """The requests that the fault makes slower. A trip's coordinator waits for a node that is down, whereas other requests fail."""
    disturbs_views: bool = True
    """Whether the fault may lose or reorder gossip, so that views need a repair."""
    ends_process: bool = False
    """Whether a node's process ends, which tests that its responses were durable."""
    starts_process: bool = False
    """Whether the fault is mended only when a new process is ready, which shows a recovery without any request."""
    keeps_down: bool = False
    """Whether the node serves nobody meanwhile."""


def share_of_messages(given: Parameters) -> str:
    """Return a fault's ``share`` and ``hosts`` in words."""
    return f"{percent(given['share'])} of {messages(given)}"


def messages(given: Parameters) -> str:
    """Return a fault's ``hosts`` in words."""
    hosts = given.get("hosts")
    return f"messages from or to {', '.join(hosts)}" if hosts else "all messages"


def delayed(given: Parameters) -> str:
    """Return the distribution of a fault's ``delay_ms`` in words."""
    ((kind, numbers), *_) = given["delay_ms"].items()
    if kind in {"uniform", "triangular"}:
        return f"by {numeral(numbers[0], 3)} to {numeral(numbers[-1], 3)} ms"
    about = {"constant": "", "exponential": " on average", "lognormal": " in the median"}[kind]
    return f"by {numeral(numbers[0] if kind == 'lognormal' else numbers, 3)} ms{about}"


def slowed(given: Parameters) -> str:
    """Return a fault's ``factor`` in words."""
    return f"{numeral(given['factor'], 3)} times as slow"


def moved(given: Parameters) -> str:
    """Return the course of a node's move in words."""
    old_process = "is suspended" if given["paused"] else "runs on"
    return (
        f"to another machine, address {given['address']}; "
        f"the old process {old_process} while isolated, then reachable for {duration(given['old_s'])}"
    )
