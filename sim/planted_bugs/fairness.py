"""A bug in the fair queue. The bug breaks no promise, but makes a node slow, so only a scenario's limit finds it."""

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, nullcontext

from sim.planted_bugs.planting import SLO, planted_bug


@planted_bug("nodes.util.fair_queue:FairQueue.turn", SLO, budget_seeds=1)
def fairness_switched_off(
    _original: Callable[..., object], *_: object, **__: object
) -> AbstractAsyncContextManager[None]:
    """All expensive work begins at once. Reported as a failed limit of the scenario ``greedy_caller``."""
    return nullcontext()
