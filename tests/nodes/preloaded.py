"""What the fork server of ``forked.py`` imports. No other process should: it turns the garbage collector off meanwhile."""

import gc
from importlib import import_module

gc.disable()
for _name in ("cli", "runtime.process", "web.server", "cluster.gossip.embedded_broker"):
    import_module(f"nodes.{_name}")
gc.freeze()
gc.enable()
