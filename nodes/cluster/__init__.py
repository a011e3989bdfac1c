"""Communication between the nodes of a network: gossip, membership and HTTP requests."""
