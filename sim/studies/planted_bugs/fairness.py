"""Bugs in the queues in front of the event loop. Only a heavy load shows them, which explorations don't have."""

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, nullcontext

from sim.studies.planted_bugs.planting import SLO, planted_bug


@planted_bug("nodes.util.fair_queue:FairQueue.turn", SLO, budget_seeds=1)
def fairness_switched_off(
    _original: Callable[..., object], *_: object, **__: object
) -> AbstractAsyncContextManager[None]:
    """All expensive work begins at once. Reported as a failed limit of the scenario ``greedy_caller``."""
    return nullcontext()


@planted_bug("nodes.actors.admission:Admission.try_begin", "P10", budget_seeds=1, scenario=("flood",))
def admission_switched_off(_original: Callable[..., bool], *_: object) -> bool:
    """Each turn of the event loop begins all waiting requests, so that the turns of an overloaded node get ever longer.
    Reported as ``collapse`` by a run whose crowds are several times the node's capacity.
    """
    return True
