"""The base class of the records from which reports draw their conclusions."""


class Conclusion:
    """A record whose words interpret figures, such as that a node was slow, or why drivers gave up.

    A conclusion is about one period and one set of requests or drivers. Its figures come from exactly that set, failures
    included, and its words depend only on the record. A record without a period is about the whole run.

    The oracle in ``tests/sim/report/conclusions`` recomputes each subclass from the history, and fails for a subclass
    that has no check there.
    """

    __slots__ = ()
