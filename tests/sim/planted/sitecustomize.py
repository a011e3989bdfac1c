"""Plants a bug in every node process that is started with this folder on ``PYTHONPATH``.

Python imports a module of this name at every start. ``PLANTED_BUG`` names the bug; other processes than nodes, the
laboratory among them, are left alone.
"""

import os
import sys

_planted = os.environ.get("PLANTED_BUG")
if _planted and sys.orig_argv[1:5] == ["-P", "-m", "nodes", "node"]:
    from live_bugs import live_bug

    from sim.studies.planted_bugs import plant

    plant(live_bug(_planted))
