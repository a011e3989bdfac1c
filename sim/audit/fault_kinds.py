"""The audit's knowledge of the kinds of fault. The audit doesn't rely on the traits that scenarios and reports use."""

GOSSIP_FAULTS = frozenset({"broker_crash", "broker_pause", "gossip_loss", "gossip_repeat"})
"""Faults that affect nothing but gossip."""
TIMED_FAULTS = GOSSIP_FAULTS | {"crash", "partition", "one_way"}
"""Faults after which P7 has time limits."""
MISLEADING_FAULTS = ("gossip_forge", "restore")
"""Faults after which a version doesn't tell a view's age, until the view has been repaired."""
ENDING_FAULTS = ("crash", "move", "takeover")
"""Faults after which another process serves the node."""
NOTICED_NS = {"pause": 31e9, "store_lock": 90e9}
"""Time after which a node must have noticed a fault. An idle node meets a lock only when it stores its time."""
