"""Capacity: the highest arrival rate at which a scenario's limits hold, and the bottleneck (``docs/guides/measure_capacity.md``).

==============  ==========================================================
``plan``       the options, and the scenario of a step
``search``     which rate to try next
``answer``     the result in figures and words
``steps``      plays a step in virtual time; ``live_steps``, on real nodes
``measuring``  a step's figures and limits
``causes``     the bottleneck of a failed step
``page``       ``capacity.json`` and ``capacity.html``
==============  ==========================================================
"""

from sim.studies.capacity.model import CapacityReport, Step
from sim.studies.capacity.page import HTML_FILE
from sim.studies.capacity.plan import CapacityPlan
from sim.studies.capacity.search import Listener, find_capacity

__all__ = ["HTML_FILE", "CapacityPlan", "CapacityReport", "Listener", "Step", "find_capacity"]
