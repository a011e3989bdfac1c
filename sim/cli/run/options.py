"""The options of ``recarga run`` that say where a scenario runs, their checks, and the command that repeats a run."""

import os
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING

from sim.cli.terminal import BadOption
from sim.worlds.process import BrokerKind

if TYPE_CHECKING:
    from sim.worlds.credentials import Credentials

CLUSTER = "recarga"
"""Default name of a cluster."""
TCP = "tcp://"
_WEBSOCKETS = ("ws://", "wss://")


@dataclass(frozen=True, slots=True)
class RemoteOptions:
    """The options for runs against deployed nodes. ``words`` returns the options as command-line arguments."""

    targets: tuple[str, ...] = ()
    token_file: Path | None = None
    """File with an operator's token; None: ``RECARGA_TOKEN``, or no authentication."""
    auth_keys: Path | None = None
    """The nodes' key file, with which every driver gets a separate token."""
    cluster: str = CLUSTER
    stations: Path | None = None
    """File with the ids, passwords and cards known to another central system."""
    compose: Path | None = None
    """The file of a running Compose project, whose containers the run may disturb."""
    live_nodes: bool = False
    """Whether nodes that are in real use are tested too."""

    @property
    def is_central_system(self) -> bool:
        """Whether the target is an arbitrary OCPP central system rather than a node."""
        return any(url.startswith(_WEBSOCKETS) for url in self.targets)

    def words(self) -> Iterator[str]:
        """Yield the options as arguments, without defaults and secrets."""
        for url in self.targets:
            yield from ("--target", url)
        if self.token_file is not None:
            yield from ("--token-file", str(self.token_file))
        if self.auth_keys is not None:
            yield from ("--auth-keys", str(self.auth_keys))
        if self.cluster != CLUSTER:
            yield from ("--cluster", self.cluster)
        if self.stations is not None:
            yield from ("--stations", str(self.stations))
        if self.compose is not None:
            yield from ("--compose", str(self.compose))
        if self.live_nodes:
            yield "--live-nodes"

    def credentials(self) -> Credentials:
        """Return the credentials for the nodes. Raises ``RemoteError`` or ``ConfigError`` for invalid files."""
        from sim.runs.remote_run import read_token
        from sim.worlds.credentials import Credentials, token_issuer

        mint = None if self.auth_keys is None else token_issuer(self.auth_keys, self.cluster)
        return Credentials(read_token(self.token_file, os.environ.get("RECARGA_TOKEN")), mint)


class Mode(StrEnum):
    """Where a scenario runs."""

    VIRTUAL = "virtual"
    LOCAL = "local"
    COMPOSE = "compose"
    REMOTE = "remote"
    MODEL = "model"

    @property
    def is_live(self) -> bool:
        """Whether the nodes are real, and so run in wall-clock time."""
        return self in (Mode.LOCAL, Mode.COMPOSE, Mode.REMOTE)


def chosen_mode(mode: Mode, remote: RemoteOptions) -> Mode:
    """Return the mode from the options. Raises ``BadOption``."""
    targets = remote.targets
    if mode is Mode.REMOTE and not targets and remote.compose is None:
        raise BadOption("--mode remote: expected a --target URL for each node, or --compose FILE")
    if targets and mode in (Mode.LOCAL, Mode.COMPOSE, Mode.MODEL):
        raise BadOption(f"--target is for remote runs, not for --mode {mode.value}")
    if remote.compose is not None and mode in (Mode.LOCAL, Mode.COMPOSE, Mode.MODEL):
        raise BadOption(f"--compose tests a project that already runs; leave out either it or --mode {mode.value}")
    for url in targets:
        if not url.startswith(_WEBSOCKETS) and (not url.startswith(("http://", "https://", TCP)) or "@" in url):
            raise BadOption("--target: expected http://host:port or https://host:port, or ws://… of a central system")
    return Mode.REMOTE if targets or remote.compose is not None else mode


def check_options_of_mode(mode: Mode, broker: BrokerKind, *, through_api: bool) -> None:
    """Raise ``BadOption`` if an option belongs to another mode."""
    if mode is Mode.MODEL and (through_api or broker is not BrokerKind.EMBEDDED):
        raise BadOption(f"{'--through-api' if through_api else '--broker'} needs nodes; --mode model has none")
    if through_api and mode is not Mode.VIRTUAL:
        raise BadOption("--through-api is for virtual runs; local runs always go through the API")
    if broker is BrokerKind.MOSQUITTO and mode is Mode.COMPOSE:
        return
    if broker is not BrokerKind.EMBEDDED and mode is not Mode.LOCAL:
        raise BadOption("--broker is for local runs; virtual ones simulate it, and containers have Mosquitto")


def check_planted(name: str | None, mode: Mode, *, control: bool) -> None:
    """Raise ``BadOption`` unless the named bug exists and can be planted."""
    if name is None:
        return
    from sim.studies.planted_bugs import UnknownBug, find

    if mode is not Mode.VIRTUAL or control:
        raise BadOption("--planted is for virtual runs without --control")
    try:
        find(name)
    except UnknownBug as error:
        raise BadOption(f"--planted {name}: {error}") from error


def check_central_system(remote: RemoteOptions) -> None:
    """Raise ``BadOption`` unless the options for a ``ws://`` target go together."""
    from nodes.util.redaction import is_http_url

    if not remote.is_central_system:
        if remote.stations is not None:
            raise BadOption("--stations is for --target ws://…; at nodes a run registers its own stations")
    elif len(remote.targets) > 1:
        raise BadOption("--target: expected only one with ws:// or wss://")
    elif "@" in remote.targets[0] or not is_http_url(remote.targets[0].replace("ws", "http", 1)):
        expected = "ws://host:port/path or wss://host:port/path, to which stations append their id"
        raise BadOption(f"--target: expected {expected}; passwords go into --stations or RECARGA_CHARGER_PASSWORD")
    elif remote != RemoteOptions(remote.targets, stations=remote.stations):
        raise BadOption("--token-file, --auth-keys, --cluster and --compose are for nodes, not for --target ws://…")


def rerun_command(
    scenario: Path,
    changes: Sequence[str],
    seed: int | None,
    *,
    mode: Mode = Mode.VIRTUAL,
    through_api: bool = False,
    broker: BrokerKind = BrokerKind.EMBEDDED,
    remote: RemoteOptions | None = None,
    planted: str | None = None,
) -> str:
    """Return the command that repeats the run. ``--out`` is left out, because a folder with a run is rejected."""
    words = ["recarga", "run", str(scenario)]
    for change in changes:
        words += ["--set", change]
    if seed is not None:
        words += ["--seed", str(seed)]
    if remote is not None and mode is Mode.REMOTE:
        words += remote.words()
    if mode in (Mode.LOCAL, Mode.COMPOSE, Mode.MODEL):
        words += ["--mode", mode.value]
    if through_api:
        words.append("--through-api")
    if broker is not BrokerKind.EMBEDDED:
        words += ["--broker", broker.value]
    if planted is not None:
        words += ["--planted", planted]
    return shlex.join(words)
