"""Actors: each charging point has an actor with a bounded mailbox, and the node's actor owns the point actors.

This package may import the store and everything below the store, but neither the cluster nor the API.
"""
