"""A node that requires tokens, and a signer for them."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from click.testing import Result

from nodes.requests.principal import Role
from sim.cli import app
from sim.worlds.process import free_port
from tests.nodes.auth.ring import Ring
from tests.nodes.clients.processes import NodeProcess, write_points
from tests.support.cli_runner import CliRunner


@dataclass
class ProtectedNode:
    """A node with keys, and the key ring that signs its tokens."""

    node: NodeProcess
    ring: Ring
    folder: Path

    def run(
        self, *arguments: str, role: Role | None = None, sub: str = "", group: str = "client", **more: int
    ) -> Result:
        """Run a command with a token in a file, or without one."""
        options = [f"--node={self.node.url}", "--json", "--deadline=5"]
        if role is not None:
            file = self.folder / "token"
            file.write_text(self.ring.token(role, sub, **more) + "\n")
            options.append(f"--token-file={file}")
        return CliRunner().invoke(app, [group, *arguments, *options])


@contextmanager
def protected_node(folder: Path) -> Iterator[ProtectedNode]:
    """Run a node with three points that requires tokens."""
    ring = Ring(folder / "keys.json")
    points = write_points(folder / "points.json", "server1")
    keys = ("--auth-keys", str(folder / "keys.json"), "--points", str(points))
    node = NodeProcess(folder, "server1", free_port(), *keys)
    node.start()
    try:
        yield ProtectedNode(node, ring, folder)
    finally:
        node.kill()
