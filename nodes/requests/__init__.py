"""The requests to a node, and the callers sending the requests."""
