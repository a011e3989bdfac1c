"""A directory of the nodes at which drivers have bookings, so that a list in a large network asks only those nodes.

A driver's *mark*, a short hash of their id, picks two *directory nodes* (``ring``). Every node has three roles. As an
owner, it registers its marks with directory nodes (``registrar``). As a directory node, it knows which owners have a
mark (``index``). To serve a list, it asks both directory nodes (``service``). Everything is in memory.
docs/explanation/cluster.md says what a list guarantees.

An owner registers each new mark before it acknowledges the booking. If that takes longer than ``home_wait_ms``, or than
half of the request's timeout, the owner acknowledges anyway. So a directory node can't refuse a booking.
"""
