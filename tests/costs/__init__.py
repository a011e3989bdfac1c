"""Keeps CI cheap: one budget limits the work of all tests, and the slow stages fork processes instead of starting them."""

SERVER_NAME = "fork-server"
"""The name of a fork server in ``/proc``."""
