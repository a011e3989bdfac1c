"""Joins the cluster, the actors and the store into a node without features, and dispatches each request.

This package may import these parts and everything below them, but neither the API nor a feature.
"""
