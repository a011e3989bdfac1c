"""The company that runs a node."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Company:
    """A node's company. Each of its points has a copy of the name, which so reaches every node."""

    id: str
    """The node's."""
    name: str | None = None
    file_name: str | None = None
    """The name that the points file gave last, so that reading an unchanged file changes nothing."""
