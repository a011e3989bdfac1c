"""The client through which the largest inputs are sent and measured."""

from collections.abc import Callable
from typing import Any, Protocol

Json = dict[str, Any]


class Client(Protocol):
    """Sends requests to the node, and notes how long each holds its event loop."""

    port: int
    broker_port: int
    share: float
    """Of the node's limits, as in ``full_node.write``."""

    def send(self, method: str, path: str, body: Json | None = None) -> Any:
        """Send a request that isn't measured."""

    def ask(
        self, label: str, method: str, path: str, body: Json | bytes | None = None, *, status: int | None = None
    ) -> Any:
        """Measure a request. ``label`` begins with its operation. It must succeed, or have that ``status``."""

    def measure(self, label: str, work: Callable[[], Any]) -> Any:
        """Measure something else."""

    def wait_until_idle(self) -> None:
        """Wait for the end of what earlier requests have caused."""
