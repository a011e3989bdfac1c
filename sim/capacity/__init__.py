"""Capacity: the highest arrival rate at which a scenario's limits hold, and what runs out beyond it (``docs/capacity.md``).

==============  ==========================================================
``_plan``       the options, and the scenario of a step
``_search``     which rate to try next
``_answer``     the result in figures and words
``_steps``      plays a step in virtual time; ``_live_steps``, on real nodes
``_measuring``  a step's figures and limits
``_causes``     what ran out
``_page``       ``capacity.json`` and ``capacity.html``
==============  ==========================================================
"""

from sim.capacity._model import CapacityReport, Step
from sim.capacity._page import HTML_FILE
from sim.capacity._plan import CapacityPlan
from sim.capacity._search import Listener, find_capacity

__all__ = ["HTML_FILE", "CapacityPlan", "CapacityReport", "Listener", "Step", "find_capacity"]
