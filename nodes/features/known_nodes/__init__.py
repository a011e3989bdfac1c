"""Keeps the ids of the other nodes through a restart, so that a response can name the nodes that it lacks."""
