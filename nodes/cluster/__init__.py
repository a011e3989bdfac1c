"""Communication between the nodes of a network: gossip, membership and HTTP requests.

This package may import the actors and everything below the actors.
"""
