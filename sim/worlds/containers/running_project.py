"""Finds a running Compose project by its file, and the nodes, the broker and the keys in that project."""

import os
import time
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from sim.scenario.quantities import BROKER
from sim.util.wording import listed
from sim.worlds.containers.docker import (
    PROJECT_LABEL,
    Container,
    DockerError,
    check_engine,
    containers_with,
    docker,
    follow,
)
from sim.worlds.credentials import Credentials, token_issuer

_FILE_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
_NODE_PORT = "9000"
_TELL_TIME = """import time
for _ in range(10):
    print(time.time_ns(), flush=True)
    time.sleep(0.02)"""


@dataclass(frozen=True, slots=True)
class RunningProject:
    """The containers of one Compose project."""

    name: str
    containers: list[Container]

    @classmethod
    async def named(cls, name: str) -> RunningProject:
        """Return the project with a name, including its stopped containers."""
        return cls(name, await containers_with(f"{PROJECT_LABEL}={name}"))

    @classmethod
    async def started_from(cls, file: Path) -> RunningProject:
        """Return the running project that was started from a Compose file, or from the file in a folder.

        The project may have any name. Among several, ``COMPOSE_PROJECT_NAME`` chooses. Raises ``DockerError``.
        """
        file = _compose_file(file)
        await check_engine()
        by_name = defaultdict(list)
        for container in await containers_with(PROJECT_LABEL):
            if container.state == "running" and _is_service_of(container, file):
                by_name[container.labels[PROJECT_LABEL]].append(container)
        if not by_name:
            raise DockerError(f"no container of {file} is running; start the project with Docker Compose first")
        name = os.environ.get("COMPOSE_PROJECT_NAME") or next(iter(by_name))
        if name not in by_name or (len(by_name) > 1 and not os.environ.get("COMPOSE_PROJECT_NAME")):
            raise DockerError(f"{file} runs as {listed(sorted(by_name))}; choose one project with COMPOSE_PROJECT_NAME")
        return cls(name, by_name[name])

    def nodes(self) -> dict[str, Container]:
        """Return the container of each node, by node id. Raises ``DockerError`` for a node with a standby."""
        nodes: dict[str, Container] = {}
        for container in self.containers:
            node_id = container.environment.get("RECARGA_ID")
            if node_id is None or container.command[:1] != ["node"]:
                continue
            if node_id in nodes:
                raise DockerError(
                    f"{node_id} has a standby in {self.name}; name the proxy's ports with --target instead"
                )
            nodes[node_id] = container
        return dict(sorted(nodes.items()))

    def urls(self) -> dict[str, str]:
        """Return each node's address on this machine. Raises ``DockerError`` if there is none."""
        urls = {}
        for node_id, container in self.nodes().items():
            inner_port = int(container.environment.get("RECARGA_PORT", _NODE_PORT))
            ports = [port for port, inner in container.published_ports.items() if inner == inner_port]
            if not ports:
                raise DockerError(
                    f"the service {container.service} of {self.name} doesn't publish its port {inner_port}"
                )
            is_tls = bool(container.environment.get("RECARGA_TLS_CERT"))
            urls[node_id] = f"https://localhost:{ports[0]}" if is_tls else f"http://127.0.0.1:{ports[0]}"
        if not urls:
            advice = "for another server, see: recarga init my_server --from adapter"
            raise DockerError(f"the project {self.name} has no running node with RECARGA_ID; {advice}")
        return urls

    def hosts(self) -> dict[str, Container]:
        """Return the containers that faults can name: the nodes, and ``broker`` if the nodes use one of this project."""
        nodes = self.nodes()
        urls = [url for node in nodes.values() for url in node.environment.get("RECARGA_BROKER", "").split()]
        names = {urlsplit(url).hostname for url in urls}
        brokers = [container for container in self.containers if names & _host_names(container)]
        return nodes | ({BROKER: brokers[0]} if len(brokers) == 1 else {})

    async def credentials(self, private_folder: Path) -> Credentials | None:
        """Return credentials that sign tokens with the keeper's keys; None if the project has no keeper with keys.

        The keys are copied to ``private_folder``, which the caller removes.
        """
        keepers = [container for container in self.containers if container.command[:1] == ["access"]]
        if not keepers or not (path := keepers[0].environment.get("RECARGA_AUTH_KEYS")):
            return None
        copy = private_folder / "keys.json"
        copy.touch(0o600)
        copy.write_text(await docker("exec", keepers[0].id, "cat", path), encoding="utf-8")
        cluster = keepers[0].environment.get("RECARGA_CLUSTER", "recarga")
        return Credentials(mint=token_issuer(copy, cluster, await clock_ahead_ms(keepers[0])))


async def clock_ahead_ms(container: Container) -> int:
    """Return by how much the clock in a container of our image is ahead of this machine's. Raises ``DockerError``.

    Each reading is late by its way to this process, so the largest difference is the most exact.
    """
    differences_ns = []

    def compare(line: str) -> None:
        if line.strip().isdigit():
            differences_ns.append(int(line) - time.time_ns())

    await follow(["docker", "exec", container.id, "python", "-S", "-c", _TELL_TIME], Path(os.devnull), compare)
    return max(differences_ns, default=0) // 1_000_000


def _compose_file(given: Path) -> Path:
    candidates = [given / name for name in _FILE_NAMES] if given.is_dir() else [given]
    for file in candidates:
        if file.is_file():
            return file
    raise DockerError(f"--compose {given}: there is no such Compose file")


def _is_service_of(container: Container, file: Path) -> bool:
    """Whether ``docker compose up`` has created a container from a file. Compose 1 records the paths as they were typed."""
    labels = container.labels
    if labels.get("com.docker.compose.oneoff") == "True":
        return False
    folder = Path(labels.get(f"{PROJECT_LABEL}.working_dir", "/"))
    paths = map(Path, labels.get(f"{PROJECT_LABEL}.config_files", "").split(","))
    return any((path if path.is_absolute() else folder / path.name).resolve() == file.resolve() for path in paths)


def _host_names(container: Container) -> set[str]:
    return {name for names in container.networks.values() for name in names}
