"""Who may use the legacy API. The roles of each operation are declared with its route (``nodes.api.operations``)."""

from enum import StrEnum


class LegacyApi(StrEnum):
    """Who may use the legacy API at the root."""

    OPEN = "open"
    """Everybody, because its clients have no tokens. Anyone who can reach the node may create points and reserve."""
    TOKEN = "token"  # noqa: S105 - an option's value, not a secret
    """Callers with a token, as for the rest of the API."""
    OFF = "off"
    """Nobody: the routes don't exist."""
