"""A RabbitMQ cluster with the MQTT plugin, as child processes of a local run."""

import asyncio
import secrets
import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

from sim.worlds.process import Child, ChildError, ending_with_parent, free_port, gather_all, wait_until_listening

MEMBERS = 3
_PLUGINS = "[rabbitmq_mqtt]."
_TICK_S = 8
"""Erlang's ``net_ticktime``: a member that is silent for this long leaves the cluster.

Until then, messages for the silent member's clients are not acknowledged. RabbitMQ's default is 60 s.
"""
_ERLANG_OPTIONS = "-noinput +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
"""Erlang options for a single scheduler without busy waiting, because the members share the machine with the nodes."""
_START_S = 240.0
"""Time for a member to start. On two slow cores, three members need about half a minute."""


def find_rabbitmq() -> tuple[str, str] | None:
    """Return the paths of RabbitMQ's server and of Erlang's port mapper, or None if they are not on the ``PATH``."""
    server = shutil.which("rabbitmq-server")
    port_mapper = shutil.which("epmd")
    return None if server is None or port_mapper is None else (server, port_mapper)


class _Server(Child):
    """A server process, which counts as ready when the port accepts connections."""

    start_s = _START_S

    def __init__(
        self, name: str, command: Sequence[str], host: str, port: int, log: Path, prefix: Sequence[str]
    ) -> None:
        super().__init__(name, command, log, prefix)
        self._host = host
        self._port = port

    def _command(self) -> list[str]:
        return [*ending_with_parent("KILL"), *self._arguments]

    async def _wait_until_ready(self, process: asyncio.subprocess.Process) -> bool:
        return await wait_until_listening(process, self._host, self._port)


class RabbitCluster:
    """The processes of a RabbitMQ cluster, not started yet: the members, and the port mapper by which members find each
    other.

    ``folder`` gets the configuration, data and logs. ``prefix`` is put before each command.
    """

    def __init__(self, host: str, folder: Path, prefix: Sequence[str] = ()) -> None:
        """Write the configuration. Raises ``ChildError`` if RabbitMQ is not installed."""
        programs = find_rabbitmq()
        if programs is None:
            raise ChildError("rabbitmq-server and epmd are not on the PATH; install rabbitmq-server from conda-forge")
        self._program, mapper_program = programs
        self._host = host
        self._folder = folder.absolute()
        self._prefix = prefix
        self._folder.mkdir(parents=True, exist_ok=True)
        (folder / "plugins").write_text(_PLUGINS)
        cookie = folder / ".erlang.cookie"
        cookie.touch(mode=0o600)
        cookie.write_text(secrets.token_hex(16))

        self._mapper_port = free_port()
        command = [mapper_program, "-address", host, "-port", str(self._mapper_port)]
        self._port_mapper = _Server("epmd", command, host, self._mapper_port, folder / "epmd.log", prefix)
        self.ports = [free_port() for _ in range(MEMBERS)]
        self.members = [self._member(number, port) for number, port in enumerate(self.ports, 1)]

    async def start(self) -> None:
        """Start the port mapper, and then all members. Raises ``ChildError``; ``stop`` must follow all the same."""
        await self._port_mapper.start()
        await gather_all(member.start() for member in self.members)

    async def stop(self) -> None:
        """Kill the processes, because members that stop together wait for each other, and remove their data."""
        await gather_all(child.kill() for child in (*self.members, self._port_mapper))
        await asyncio.to_thread(shutil.rmtree, self._folder / "data", ignore_errors=True)

    def _member(self, number: int, port: int) -> Child:
        name = f"broker{number}"
        lines = [
            "listeners.tcp = none",
            f"mqtt.listeners.tcp.1 = {self._host}:{port}",
            "mqtt.allow_anonymous = true",
            "loopback_users = none",
            "distribution.listener.interface = 127.0.0.1",
            f"net_ticktime = {_TICK_S}",
            "cluster_formation.peer_discovery_backend = classic_config",
            *(f"cluster_formation.classic_config.nodes.{at} = broker{at}@localhost" for at in range(1, MEMBERS + 1)),
        ]
        (self._folder / f"{name}.conf").write_text("".join(f"{line}\n" for line in lines))
        variables = [f"{variable}={value}" for variable, value in self._variables(name).items()]
        command = ["env", *variables, self._program]
        return _Server(name, command, self._host, port, self._folder / f"{name}.log", self._prefix)

    def _variables(self, name: str) -> Mapping[str, object]:
        folder = self._folder
        return {
            "HOME": folder,
            "LANG": "C.UTF-8",
            "ERL_EPMD_PORT": self._mapper_port,
            "ERL_FLAGS": "-kernel inet_dist_use_interface {127,0,0,1}",
            "RABBITMQ_ALLOW_INPUT": 1,  # the script then replaces itself by Erlang, so that signals reach the server
            "RABBITMQ_NODENAME": f"{name}@localhost",
            "RABBITMQ_DIST_PORT": free_port(),
            "RABBITMQ_CONFIG_FILE": folder / f"{name}.conf",
            "RABBITMQ_ENABLED_PLUGINS_FILE": folder / "plugins",
            "RABBITMQ_MNESIA_BASE": folder / "data",
            "RABBITMQ_LOG_BASE": folder,
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"{_ERLANG_OPTIONS} -kernel net_ticktime {_TICK_S}",
        }
