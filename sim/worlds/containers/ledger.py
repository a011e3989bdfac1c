"""A run's record of its changes in Docker, by which the run undoes them, or the next run if the first was killed."""

import fcntl
import os
import shutil
from hashlib import sha256
from pathlib import Path
from secrets import token_hex

import orjson

from sim.worlds.containers.docker import (
    PROJECT_LABEL,
    Container,
    DockerError,
    connect,
    docker,
    inspected,
    wait_until_started,
)

RUN_LABEL = "recarga.run"
"""The label that names the ledger of a temporary network."""
_PREFIX = "recarga-run-"
_NOTE = ".container"


class Ledger:
    """A private folder that stays locked while its run lives. The system releases the lock however the run ends.

    The ledger answers for the containers that are noted in the folder, for a Compose project with the ledger's name,
    for the networks with that name in ``RUN_LABEL``, and for all files in the folder, such as private keys.
    """

    def __init__(self, folder: Path) -> None:
        """Lock an existing ledger. Raises ``BlockingIOError`` if the ledger's run is alive."""
        self.folder = folder
        self._lock = (folder / "lock").open("a")
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            self._lock.close()
            raise

    @classmethod
    async def new(cls) -> Ledger:
        """Return an empty ledger. Raises ``DockerError``."""
        name = f"{_PREFIX}{token_hex(4)}"
        draft = await _ledgers_folder() / f"new-{name}"  # no other run may find the ledger before it is locked
        try:
            draft.mkdir(mode=0o700, parents=True)
            ledger = cls(draft)
            ledger.folder = draft.rename(draft.with_name(name))
        except OSError as error:
            raise DockerError(f"{draft.parent}: {error.strerror}; set XDG_CACHE_HOME to a writable folder") from None
        return ledger

    @property
    def name(self) -> str:
        """The ledger's name, which is unique."""
        return self.folder.name

    def note(self, container: Container) -> None:
        """Record a container's networks, before the container is killed, paused or cut off."""
        draft = self.folder / container.id
        draft.write_bytes(orjson.dumps(container.networks))
        draft.replace(draft.with_suffix(_NOTE))

    def forget(self, container: Container) -> None:
        """Record that a container runs again, in its own networks."""
        (self.folder / container.id).with_suffix(_NOTE).unlink(missing_ok=True)

    async def undo(self) -> None:
        """Mend the noted containers, and remove the ledger with all that is its own.

        Raises ``DockerError``, and then leaves the ledger to the next run.
        """
        with self._lock:
            for note in self.folder.glob(f"*{_NOTE}"):
                await _mend(note.stem, orjson.loads(note.read_bytes()))
            await _remove_labelled(f"{PROJECT_LABEL}={self.name}")
            await _remove_labelled(f"{RUN_LABEL}={self.name}")
            shutil.rmtree(self.folder)


async def undo_dead_runs() -> list[str]:
    """Undo the ledgers of this user's dead runs at this engine, and return a message about each."""
    messages = []
    for folder in sorted((await _ledgers_folder()).glob(f"{_PREFIX}*")):
        try:
            await Ledger(folder).undo()
        except BlockingIOError, FileNotFoundError:  # the run is alive, or has just ended
            continue
        except DockerError as error:
            messages.append(f"what a killed run has left in Docker ({folder.name}) can't be undone: {error}")
        else:
            messages.append(f"what a killed run has left in Docker ({folder.name}) is now mended or removed")
    return messages


async def _ledgers_folder() -> Path:
    """Return the folder of the present engine's ledgers. Unlike temporary files, containers survive a reboot."""
    engine_id = await docker("info", "--format", "{{.ID}}")
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return cache / "recarga" / f"docker-{sha256(engine_id.encode()).hexdigest()[:12]}"


async def _mend(container_id: str, own_networks: dict[str, list[str]]) -> None:
    """Bring a container back to its own networks, and let the container run, unless it has been removed."""
    if not await docker("ps", "--all", "--quiet", "--filter", f"id={container_id}"):
        return
    (container,) = await inspected(container_id)
    for network in container.networks:
        if network.startswith(_PREFIX) and network not in own_networks:
            await docker("network", "disconnect", network, container_id)
    for network in own_networks.keys() - container.networks.keys():
        await connect(container_id, network, own_networks[network])
    if container.state == "paused":
        await docker("unpause", container_id)
    elif container.state != "running":
        await docker("start", container_id)
        await wait_until_started(container_id)


async def _remove_labelled(label: str) -> None:
    """Remove the containers, networks and volumes with a label. Compose labels them, also in an interrupted start."""
    labelled = ("--quiet", "--filter", f"label={label}")
    while ids := (await docker("ps", "--all", *labelled)).split():
        await docker("rm", "--force", "--volumes", *ids)
    for kind in ("network", "volume"):
        if ids := (await docker(kind, "ls", *labelled)).split():
            await docker(kind, "rm", *ids)
