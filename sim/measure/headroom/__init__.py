"""Headroom: how many times a run's load the nodes would take.

``load`` collects when requests were due, ``peaks`` finds the busy periods among them, and ``estimate`` turns the
resources' busy times in those periods into a factor. ``of_run`` adds the stated limits, and the room without a crowd.
Times are the history's, unless stated otherwise.
"""

SATURATED = 0.85
"""Busy share from which a process counts as the bottleneck: requests come in bursts, so queues grow before 100 %."""
