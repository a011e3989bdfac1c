"""Calls Docker and Docker Compose through their command lines, and reads what Docker says about containers."""

import asyncio
import os
import shutil
import signal
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from subprocess import DEVNULL, PIPE, STDOUT
from typing import Any
from urllib.parse import urlsplit

import orjson

from sim.engine.processes.variables import harmless_environment
from sim.errors import LaboratoryError

PROJECT_LABEL = "com.docker.compose.project"
LOCAL_HOSTS = ("localhost", "127.0.0.1", "::1")
_RESPONSE_S = 300.0
"""Longest time that a command of Docker may take, except for a build."""
_POLL_S = 0.5
_SHOWN_CHARS = 1_000
_INSTEAD = "--mode local runs the nodes as processes, without Docker"


class DockerError(LaboratoryError):
    """Docker is missing, or a command of Docker has failed. The text says which, and why."""


@dataclass(frozen=True, slots=True)
class Container:
    """A container of a Compose project, as ``docker inspect`` has described it."""

    facts: dict[str, Any]

    @property
    def id(self) -> str:
        """Docker's id of the container."""
        return str(self.facts["Id"])

    @property
    def labels(self) -> dict[str, str]:
        """The container's labels."""
        return dict(self.facts["Config"]["Labels"])

    @property
    def service(self) -> str:
        """The name of the container's service in the Compose file."""
        return self.labels["com.docker.compose.service"]

    @property
    def state(self) -> str:
        """Docker's state of the container, such as ``running``, ``paused`` or ``exited``."""
        return str(self.facts["State"]["Status"])

    @property
    def command(self) -> list[str]:
        """The arguments of the image's entry point."""
        return list(self.facts["Config"]["Cmd"] or ())

    @property
    def environment(self) -> dict[str, str]:
        """The container's environment variables."""
        return {name: value for name, _, value in (text.partition("=") for text in self.facts["Config"]["Env"] or ())}

    @property
    def networks(self) -> dict[str, list[str]]:
        """The host names under which the container is known, by network."""
        joined = self.facts["NetworkSettings"]["Networks"]
        return {name: list(network["Aliases"] or ()) for name, network in joined.items()}

    @property
    def published_ports(self) -> dict[int, int]:
        """The container's TCP ports, by the port of this machine at which each is published."""
        return {
            int(binding["HostPort"]): int(port.removesuffix("/tcp"))
            for port, bindings in (self.facts["NetworkSettings"]["Ports"] or {}).items()
            for binding in bindings or ()
            if port.endswith("/tcp")
        }


async def docker(*arguments: str) -> str:
    """Run a command of Docker, and return its standard output. Raises ``DockerError``."""
    return await output_of(["docker", *arguments])


async def output_of(command: Sequence[str], folder: Path | None = None) -> str:
    """Run a command in a folder, and return its standard output. Raises ``DockerError``."""
    process = await _start(command, folder, PIPE, PIPE)
    try:
        async with asyncio.timeout(_RESPONSE_S):
            output, errors = await process.communicate()
    except TimeoutError:
        raise DockerError(f"{_words(command)} did not end within {_RESPONSE_S:.0f} s") from None
    finally:
        await _end(process)
    if process.returncode:
        raise DockerError(f"{_words(command)} failed: {errors.decode(errors='replace').strip()[-_SHOWN_CHARS:]}")
    return output.decode(errors="replace")


async def follow(command: Sequence[str], log: Path, on_line: Callable[[str], None] = lambda _: None) -> None:
    """Run a command, and append all its output to a log. Raises ``DockerError``."""
    process = await _start(command, None, PIPE, STDOUT)
    assert process.stdout is not None
    try:
        with log.open("ab") as file:
            async for line in process.stdout:
                file.write(line)
                on_line(line.decode(errors="replace"))
        await process.wait()
    finally:
        await _end(process)
    if process.returncode:
        raise DockerError(f"{_words(command)} failed; its output is in {log}")


async def check_engine() -> None:
    """Raise ``DockerError`` with one line unless a Docker engine runs on this machine."""
    if shutil.which("docker") is None:
        raise DockerError(f"Docker is not installed; {_INSTEAD}")
    chosen_by, address = await _engine_address()
    host = urlsplit(address)
    if host.scheme in ("tcp", "ssh") and host.hostname not in LOCAL_HOSTS:
        raise DockerError(f"{chosen_by} names another machine, but the containers must run on this one; {_INSTEAD}")
    try:
        await docker("ps", "--quiet", "--last", "1")
    except DockerError as error:
        remedy = "you may not use it" if "permission denied" in str(error) else "it isn't running"
        raise DockerError(f"Docker is installed, but {remedy} (see: docker info); {_INSTEAD}") from None


async def _engine_address() -> tuple[str, str]:
    """Return the setting that chooses Docker's engine, and the engine's address, which is empty if unknown."""
    if address := os.environ.get("DOCKER_HOST"):
        return "DOCKER_HOST", address
    with suppress(DockerError):
        address = await docker("context", "inspect", "--format", "{{.Endpoints.docker.Host}}")
    return "Docker's context (see: docker context ls)", (address or "").strip()


async def check_abilities(*, pauses: bool, limits_cpus: bool) -> None:
    """Raise ``DockerError`` if the engine can't pause containers or limit their CPUs, and the run needs that."""
    if not (pauses or limits_cpus):
        return
    cgroup_driver, _, has_quota = (await docker("info", "--format", "{{.CgroupDriver}} {{.CPUCfsQuota}}")).partition(
        " "
    )
    remedy = "rootless Docker needs cgroup v2 and systemd, with the cpu controller delegated to your user"
    if pauses and cgroup_driver == "none":
        raise DockerError(f"this Docker engine can't pause containers, as the scenario's faults demand; {remedy}")
    if limits_cpus and has_quota.strip() == "false":
        raise DockerError(f"this Docker engine can't apply network.container_cpus; {remedy}")


async def find_compose() -> list[str]:
    """Return the command of Docker Compose, of version 2 if possible. Raises ``DockerError``."""
    for command in (["docker", "compose"], ["docker-compose"]):
        with suppress(DockerError):
            await output_of([*command, "version"])
            return command
    raise DockerError(f"Docker Compose is not installed; {_INSTEAD}")


async def containers_with(label: str) -> list[Container]:
    """Return the containers that have a label, given as ``name`` or ``name=value``. Stopped ones are included."""
    while ids := (await docker("ps", "--all", "--quiet", "--filter", f"label={label}")).split():
        try:
            return await inspected(*ids)
        except DockerError as error:
            if "no such" not in str(error).lower():  # otherwise a container has just been removed
                raise
    return []


async def inspected(*ids: str) -> list[Container]:
    """Return the present description of containers."""
    return [Container(facts) for facts in orjson.loads(await docker("container", "inspect", *ids))]


async def connect(container_id: str, network: str, host_names: Sequence[str]) -> None:
    """Connect a container to a network, under some host names."""
    await docker("network", "connect", *(f"--alias={name}" for name in host_names), network, container_id)


async def wait_until_started(container_id: str) -> None:
    """Wait for the first result of a container's health check, if the container has such a check."""
    health = "{{if and .State.Running .State.Health}}{{.State.Health.Status}}{{end}}"
    while "starting" in await docker("container", "inspect", "--format", health, container_id):  # noqa: ASYNC110 - Docker's
        await asyncio.sleep(_POLL_S)


async def _start(command: Sequence[str], folder: Path | None, stdout: int, stderr: int) -> asyncio.subprocess.Process:
    """Start a command in a session of its own, so that Ctrl-C doesn't interrupt the removal of containers."""
    environment = harmless_environment()
    environment.pop("COMPOSE_ENV_FILES", None)  # such a file may have the settings of real nodes
    try:
        return await asyncio.create_subprocess_exec(
            *command,
            cwd=folder,
            env=environment,
            stdin=DEVNULL,
            stdout=stdout,
            stderr=stderr,
            start_new_session=True,
            limit=1 << 22,
        )
    except OSError as error:
        raise DockerError(f"{command[0]} can't be started: {error.strerror}") from None


async def _end(process: asyncio.subprocess.Process) -> None:
    """End a command that is still running, with its plugins."""
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()


def _words(command: Sequence[str]) -> str:
    return " ".join(command[:2])
