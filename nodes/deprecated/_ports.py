"""Where programs pass in objects that implement a port with renamed methods."""

PORTS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.auth.authenticator": {"Authenticator.__init__": {"source": "nodes.auth.key_file:KeySource"}},
    "nodes.store.database": {"Database.__init__": {"medium": "nodes.store.medium:Medium"}},
}
"""By present module and function: the argument and its port. ``name[]`` is a mapping of such objects, ``name()`` a function
that returns one."""
