"""The environment variables of Recarga that the laboratory's own processes and containers may inherit.

A shell may be set up for real nodes, with their database, keys and webhooks. A test run must reach none of these.
"""

import os
from collections.abc import Collection

from sim.util.wording import listed

_PREFIX = "RECARGA_"
HARMLESS = frozenset(
    {
        "RECARGA_LOG_LEVEL",
        "RECARGA_LOG_FORMAT",
        "RECARGA_WEB_TILES",
        "RECARGA_WEB_TILES_CREDIT",
        "RECARGA_TAG",
        "RECARGA_PYTHON_IMAGE",
        "RECARGA_MOSQUITTO_IMAGE",
    }
)
"""The variables that are passed on. They choose what is logged or shown, or the images of containers."""
_SECRETS = frozenset({"RECARGA_AUTH_KEYS_JSON", "RECARGA_WEBHOOK_SECRET", "RECARGA_MAIL_PASSWORD"})
"""The variables that a node reads although they belong to no option."""


def harmless_environment() -> dict[str, str]:
    """Return this process's environment, with only the harmless ones of Recarga's variables."""
    return {name: value for name, value in os.environ.items() if name in HARMLESS or not name.startswith(_PREFIX)}


def ignored_variables() -> list[str]:
    """Return the names of the node's settings that this process's environment has, and that aren't passed on."""
    withheld = {name for name in os.environ.keys() - harmless_environment().keys() if os.environ[name]}
    return sorted(withheld.intersection(node_variables())) if withheld else []


def variable_warnings() -> list[str]:
    """Return the warning about ``ignored_variables``, if there are any. The values may be secret, and aren't shown."""
    if not (names := ignored_variables()):
        return []
    return [f"ignoring {listed(names)}: test nodes take no such settings from the shell, so that real data stays safe"]


def node_variables() -> Collection[str]:
    """Return the names of all variables that ``recarga node`` reads."""
    import typer

    from nodes.runtime.commands import node

    app = typer.Typer(add_completion=False)
    app.command()(node)
    options = typer.main.get_command(app).params
    return _SECRETS | {option.envvar for option in options if isinstance(option.envvar, str)}
