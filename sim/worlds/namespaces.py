"""Network namespaces for a run on this machine, so that hosts can be partitioned (needs Linux, root and iproute2).

Every host is a namespace with a veth pair to a bridge, which has a namespace of its own. Partitions use static
neighbour (ARP) entries: with a wrong hardware address for the receiver, packets are lost silently and in one
direction only.

Nodes listen on loopback addresses only. Here these are 127.77.0.x, which the namespaces route to the bridge.

The namespaces have no names. Each exists as long as its holder process, which ends with this process, even after a
crash; so nothing is ever left on the machine.
"""

import asyncio
import os
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from sim.errors import LaboratoryError

_PROGRAMS = {"ip": "iproute2", "unshare": "util-linux", "nsenter": "util-linux"}
_HOSTS_MAX = 250
_HOLDER_SCRIPT = "ip link set lo up && ip addr del 127.0.0.1/8 dev lo && ip addr add 127.0.0.1/32 dev lo && "
_HOLDER_SCRIPT += "echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet && echo ready && exec cat"
_CREATE_COMMAND = ("unshare", "--net", "sh", "-c", _HOLDER_SCRIPT)
"""Command that creates a namespace and keeps it alive. ``route_localnet`` lets the kernel route loopback addresses
between hosts."""
_CURRENT_NAMESPACE = Path("/proc/thread-self/ns/net")
_UNUSED_MAC = "02:00:00:00:ff:ff"


class NamespacesError(LaboratoryError):
    """The namespaces could not be created: permissions or a program are missing. The text names the reason."""


def why_no_namespaces() -> str | None:
    """Return why network namespaces are not available here, or None if they are."""
    for program, package in _PROGRAMS.items():
        if shutil.which(program) is None:
            return f"{program} ({package}) is not installed"
    trial = subprocess.run(  # noqa: S603 - a constant command
        _CREATE_COMMAND, check=False, stdin=subprocess.DEVNULL, capture_output=True
    )
    if trial.returncode == 0:
        return None
    lines = trial.stderr.decode(errors="replace").strip().splitlines()
    return f"network namespaces cannot be created; run as root: {lines[-1] if lines else 'unshare gave no reason'}"


class Namespaces:
    """One network namespace per named host. ``start`` creates the namespaces and ``stop`` removes them."""

    def __init__(self, hosts: Sequence[str]) -> None:
        if len(hosts) > _HOSTS_MAX:
            raise NamespacesError(f"{len(hosts)} hosts; expected at most {_HOSTS_MAX}")
        self._numbers = {host: number for number, host in enumerate(hosts, start=1)}
        self._holders: dict[str, asyncio.subprocess.Process] = {}
        self._cuts: Counter[tuple[str, str]] = Counter()

    @property
    def hosts(self) -> list[str]:
        """The names of all hosts."""
        return list(self._numbers)

    def holders(self) -> list[int]:
        """Return the ids of the processes that keep the namespaces alive."""
        return [holder.pid for holder in self._holders.values()]

    async def start(self) -> None:
        """Create the hosts and the bridge. Raises ``NamespacesError`` after removing everything again."""
        reason = why_no_namespaces()
        if reason is not None:
            raise NamespacesError(reason)
        try:
            await self._create_namespace("")
            await self._ip("", ["link add s0 type bridge", "link set s0 up"])
            for host, number in self._numbers.items():
                holder = await self._create_namespace(host)
                veth = f"link add p{number} type veth peer name e0 address {_mac(number)} netns {holder.pid}"
                await self._ip("", [veth, f"link set p{number} master s0 up"])
                await self._ip(host, [f"addr add {self.address(host)}/24 dev e0", "link set e0 up"])
            for host in self._numbers:
                await self._ip(host, [self._neighbour_entry(host, other) for other in self._numbers if other != host])
        except BaseException:
            await self.stop()
            raise

    def address(self, host: str) -> str:
        """Return a host's address."""
        return f"127.77.0.{self._numbers[host]}"

    def prefix(self, host: str) -> list[str]:
        """Return the command prefix that runs a program on a host. The process id stays the same."""
        return ["nsenter", f"--net={self._path(host)}", "--"]

    @contextmanager
    def on(self, host: str) -> Iterator[None]:
        """Context manager that moves this thread to a host, with all sockets, threads and processes that it creates
        meanwhile.
        """
        with _CURRENT_NAMESPACE.open() as current, self._path(host).open() as target:
            _set_namespace(target.fileno())
            try:
                yield
            finally:
                _set_namespace(current.fileno())

    async def cut(self, pairs: Sequence[tuple[str, str]]) -> None:
        """Drop all packets from the first to the second host of each pair. Cuts are counted: two need two calls of
        ``mend``.
        """
        self._cuts.update(pairs)
        await self._update_neighbours(pairs)

    async def mend(self, pairs: Sequence[tuple[str, str]]) -> None:
        """Undo one ``cut``."""
        self._cuts.subtract(pairs)
        await self._update_neighbours(pairs)

    async def stop(self) -> None:
        """Stop the holder processes. A namespace disappears with its last process."""
        holders = self._holders
        self._holders = {}
        for holder in holders.values():
            assert holder.stdin is not None
            holder.stdin.close()
            await holder.wait()

    async def _update_neighbours(self, pairs: Sequence[tuple[str, str]]) -> None:
        """Update the neighbour tables of all senders concurrently."""
        senders = dict.fromkeys(sender for sender, _ in pairs)
        changes = {
            host: [self._neighbour_entry(host, receiver) for sender, receiver in pairs if sender == host]
            for host in senders
        }
        await asyncio.gather(*(self._ip(host, commands) for host, commands in changes.items()))

    def _neighbour_entry(self, host: str, other: str) -> str:
        """Return the ``ip`` command for the entry of ``other`` in a host's neighbour table."""
        mac = _UNUSED_MAC if self._cuts[host, other] > 0 else _mac(self._numbers[other])
        return f"neigh replace {self.address(other)} lladdr {mac} dev e0 nud permanent"

    def _path(self, host: str) -> Path:
        return Path(f"/proc/{self._holders[host].pid}/ns/net")

    async def _create_namespace(self, host: str) -> asyncio.subprocess.Process:
        """Create a host's namespace. The bridge's namespace has the empty name."""
        pipe = asyncio.subprocess.PIPE
        holder = await asyncio.create_subprocess_exec(*_CREATE_COMMAND, stdin=pipe, stdout=pipe, start_new_session=True)
        self._holders[host] = holder
        assert holder.stdout is not None
        if not await holder.stdout.readline():
            raise NamespacesError(f"the namespace of {host or 'the bridge'} could not be created")
        return holder

    async def _ip(self, host: str, commands: Sequence[str]) -> None:
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec(
            *self.prefix(host), "ip", "-batch", "-", stdin=pipe, stdout=pipe, stderr=asyncio.subprocess.STDOUT
        )
        output, _ = await process.communicate("".join(f"{command}\n" for command in commands).encode())
        if process.returncode:
            raise NamespacesError(f"ip failed for {host or 'the bridge'}: {output.decode(errors='replace').strip()}")


def _mac(number: int) -> str:
    return f"02:00:00:00:00:{number:02x}"


def _set_namespace(namespace: int) -> None:
    """Move this thread into a network namespace, given by file descriptor."""
    try:
        os.setns(namespace, os.CLONE_NEWNET)
    except OSError as error:
        raise NamespacesError(f"setns: {error.strerror}") from error
