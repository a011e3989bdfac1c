"""The laboratory: scenarios put thousands of vehicles on a network of nodes, and every run is audited and reported.

Data flows one way: scenario -> world -> fleet -> history -> audit and measure -> report.
"""

from nodes.deprecated import import_hook
from sim.deprecated import TABLES

import_hook.install(**TABLES)
