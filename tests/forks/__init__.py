"""``pytest --fork``, with which CI's slow stages fork Recarga's processes from a preloaded one instead of starting them."""

SERVER_NAME = "fork-server"
"""The name of a fork server in ``/proc``."""
