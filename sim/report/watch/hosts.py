"""The state of nodes and broker during a frame, and the sentences about faults."""

from collections.abc import Iterator, Sequence
from math import inf

from sim.measure.faults.effects import Fault, Moment
from sim.report.watch.frames import HostState, Notice
from sim.scenario.quantities import BROKER, VEHICLES


def is_active(fault: Fault, from_s: float, until_s: float) -> bool:
    """Whether a fault, or the recovery from the fault, lasts for a part of a period."""
    return fault.broken.at_s < until_s and _at_s(fault.mended) >= from_s


def state_of(host: str, active: Sequence[Fault], from_s: float) -> HostState:
    """Return a host's worst state in a frame that begins at ``from_s``, and has the ``active`` faults."""
    own = [fault for fault in active if (fault.node or BROKER) == host]
    if kills := [fault for fault in own if fault.traits.signal == "kill"]:
        return "dead" if any(_at_s(kill.mending) >= from_s for kill in kills) else "starting"
    if any(fault.traits.signal == "pause" for fault in own):
        return "paused"
    return "cut off" if any(_cuts_off(fault, host) for fault in active) else "up"


def fault_notices(fault: Fault, from_s: float, until_s: float) -> Iterator[Notice]:
    """Yield the sentences about the beginning and the end of an active fault, if they lie in a frame."""
    host = fault.node or "The broker"
    if fault.traits.signal == "kill":
        beginning = f"{host} was stopped." if fault.is_graceful else f"{host} was killed."
        end = f"{host} is up again."
    elif fault.traits.signal == "pause":
        beginning = f"{host} was paused."
        end = f"{host} runs again."
    else:
        details = f" ({fault.details})" if fault.details else ""
        beginning = f"A fault began: {fault.words}{details}."
        end = f"A fault ended: {fault.words}."
    if fault.broken.at_s >= from_s:
        yield Notice("fault", fault.broken.at_s, beginning)
    if _at_s(fault.mended) < until_s:
        yield Notice("recovery", _at_s(fault.mended), end)


def _cuts_off(fault: Fault, host: str) -> bool:
    """Whether a partition separates a host from the vehicles. Hosts that no group names are in the first group."""
    further_groups = fault.parameters.get("groups", [])[1:]
    return any((host in group) != (VEHICLES in group) for group in further_groups)


def _at_s(moment: Moment | None) -> float:
    return inf if moment is None else moment.at_s
