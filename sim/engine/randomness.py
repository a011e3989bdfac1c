"""Random number streams keyed by name and identity, so that the order of calls does not matter.

Adding a vehicle changes no draw of the other vehicles, and adding a draw to one component changes no draw of the other
components.
"""

from random import Random


class Randomness:
    """Creates independent random generators from one seed."""

    def __init__(self, seed: int) -> None:
        self.seed = seed

    def stream(self, name: str, identity: int | str = "") -> Random:
        """Return a new generator for that name and identity. The same arguments give the same numbers again."""
        return Random(f"{self.seed}/{name}/{identity}")  # noqa: S311 - a simulation wants to repeat
