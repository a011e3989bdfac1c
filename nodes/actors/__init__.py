"""Actors: each charging point has an actor with a bounded mailbox, and the node's actor owns the point actors."""
