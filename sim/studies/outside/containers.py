"""Kills and restarts a server that runs as a service of a Compose project (``--compose FILE``)."""

import asyncio
import subprocess
import time
from collections.abc import Sequence
from contextlib import suppress
from urllib.parse import urlsplit

import aiohttp

from sim.errors import TargetError
from sim.studies.outside.http import TCP
from sim.studies.outside.processes import START_S, answers
from sim.util.wording import listed
from sim.worlds.containers.docker import LOCAL_HOSTS, Container, docker
from sim.worlds.containers.running_project import RunningProject

_POLL_S = 0.2
_DEFAULT_PORTS = {"http": 80, "https": 443}


class ContainerServer:
    """The container that publishes a target's port. A restart keeps the container, and so its files and volumes."""

    def __init__(self, session: aiohttp.ClientSession, url: str, container: Container) -> None:
        self.url = url
        self._session = session
        self._container = container
        self._is_killed = False

    def kill(self) -> None:
        """End all of the container's processes at once. Raises ``TargetError``."""
        self._is_killed = True
        command = ["docker", "kill", self._container.id]
        done = subprocess.run(command, capture_output=True, text=True, check=False, start_new_session=True)  # noqa: S603 - no shell
        if done.returncode:
            raise TargetError(
                f"--compose: the service {self._container.service} can't be killed: {done.stderr.strip()}"
            )

    async def wait_until_gone(self) -> None:
        """Do nothing: ``docker kill`` returns when the container has ended."""

    async def restart(self) -> None:
        """Start the container, and wait for the server's first response. Raises ``TargetError``."""
        await self.leave_running()
        until_s = time.monotonic() + START_S
        while not await self._answers():
            if time.monotonic() > until_s:
                raise TargetError(
                    f"the service {self._container.service} doesn't answer {START_S:.0f} s after its restart; "
                    f"see: docker logs {self._container.id[:12]}"
                )
            await asyncio.sleep(_POLL_S)

    async def leave_running(self) -> None:
        """Start the container if the run has killed it. Raises ``DockerError``."""
        if self._is_killed:
            await docker("start", self._container.id)
            self._is_killed = False

    async def _answers(self) -> bool:
        """Whether the server is up. Docker accepts connections on its own, and closes them while the server is down."""
        if not self.url.startswith(TCP):
            return await answers(self._session, self.url)
        target = urlsplit(self.url)
        with suppress(ConnectionError):
            reader, writer = await asyncio.open_connection(target.hostname, target.port)
            try:
                async with asyncio.timeout(_POLL_S):
                    return bool(await reader.read(1))
            except TimeoutError:
                return True
            finally:
                writer.close()
        return False


def container_servers(
    session: aiohttp.ClientSession, project: RunningProject, urls: Sequence[str]
) -> list[ContainerServer]:
    """Return the project's container for each target. Raises ``TargetError`` for a target that has none."""
    by_port = {port: container for container in project.containers for port in container.published_ports}
    servers = []
    for url in urls:
        target = urlsplit(url)
        container = by_port.get(target.port or _DEFAULT_PORTS.get(target.scheme, 0))
        if container is None or target.hostname not in LOCAL_HOSTS:
            ports = listed([f"{port} ({found.service})" for port, found in sorted(by_port.items())]) or "no port"
            raise TargetError(
                f"--target {url} is no service of the project {project.name}, which publishes {ports} on localhost"
            )
        servers.append(ContainerServer(session, url, container))
    return servers
