"""Implements ``recarga access``: writes the files of Mosquitto and of the nodes, and keeps the files up to date."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import KeyFile, write_key_file
from nodes.auth.keys import new_key
from nodes.domain.ids import is_node_id, point_id
from nodes.errors import ConfigError
from nodes.features.points_files import read_points
from nodes.requests.principal import SIGNED_IN, Role
from nodes.runtime.broker_acl.files import AccessFolder
from nodes.runtime.broker_acl.secrets import SecretMirror
from nodes.runtime.broker_acl.sync import ACL_SYNC_ROLE, AclSync, NodeKeys, ServiceTokens
from nodes.util.clocks import LiveClock
from nodes.util.process import stop_signals
from nodes.util.redaction import is_http_url, redacted, redacted_url


async def keep_access(
    folder: Path,
    nodes: Sequence[str],
    points: Sequence[str],
    keys: Path | None,
    tokens: Sequence[str],
    cluster: str,
    every_s: float | None,
    mirror: SecretMirror | None,
    *,
    in_volumes: bool,
) -> None:
    """Write all files; with ``every_s``, keep them up to date until a stop signal."""
    clock = LiveClock()
    access = AccessFolder(folder, cluster, in_volumes=in_volumes)
    urls = dict(_named(text, "--node", "http://host:port") for text in nodes)
    for url in urls.values():
        if not is_http_url(url):
            raise ConfigError(f"--node: expected id=http://host:port, got {redacted_url(url)[:100]!r}")
    roles = {name: _role(role) for name, role in (_named(text, "--token", "ROLE") for text in tokens)}
    if mirror is not None:
        await mirror.sync()  # first, or existing keys would be replaced by new ones
    token = _nothing if keys is None else _tokens(keys, clock, access, cluster, roles, list(urls))
    acl_sync = AclSync(access, urls, token)
    for node_id, file in (_points(text, urls) for text in points):
        acl_sync.add(node_id, {point_id(node_id, entry.slug) for entry in read_points(file)})
    token()
    access.write_passwords(urls)
    acl_sync.write()
    if mirror is not None:
        await mirror.sync()
    if every_s is not None:
        await _until_stopped([acl_sync] if mirror is None else [acl_sync, mirror], every_s)


def _tokens(
    file: Path, clock: LiveClock, access: AccessFolder, cluster: str, roles: Mapping[str, Role], node_ids: Sequence[str]
) -> Callable[[], str | None]:
    """Return a function that renews due tokens and node keys, and returns this program's own token."""
    if not file.exists():
        if held := [node_id for node_id in node_ids if access.keys_of(node_id).exists()]:
            raise ConfigError(
                f"{file} is missing, but {held[0]} has keys of this network: restore it from your backup. To begin with "
                "a new key, which ends all tokens and sign-ins, delete each node's keys.json (on Kubernetes, its Secret)"
            )
        write_key_file(file, [new_key(Algorithm.EDDSA)], is_new=True)
    node_keys = NodeKeys(file, access, node_ids)
    node_keys.write()
    source = KeyFile(file, clock, (Role.READER, ACL_SYNC_ROLE))
    service_tokens = ServiceTokens(source, clock, access, cluster, roles)
    written = source.keys()

    def own() -> str:
        nonlocal written
        if source.keys() is not written:
            written = source.keys()
            node_keys.write()
        return service_tokens.own()

    return own


def _points(text: str, urls: Mapping[str, str]) -> tuple[str, Path]:
    node_id, file = _named(text, "--points", "FILE")
    if node_id not in urls:
        raise ConfigError(f"--points: there is no --node {node_id}")
    return node_id, Path(file)


def _role(text: str) -> Role:
    if text not in SIGNED_IN:
        raise ConfigError(f"--token: expected one of {', '.join(SIGNED_IN)}, got {redacted(text)[:40]!r}")
    return Role(text)


def _nothing() -> None:
    """Return no token: nodes without keys require none."""


async def _until_stopped(followers: Sequence[AclSync | SecretMirror], every_s: float) -> None:
    following = [asyncio.ensure_future(follower.follow(every_s)) for follower in followers]
    with stop_signals() as stop_requested:
        tasks = [*following, asyncio.ensure_future(stop_requested.wait())]
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    for task in tasks:
        task.cancel()
    for task in following:
        with suppress(asyncio.CancelledError):
            await task


def _named(text: str, option: str, what: str) -> tuple[str, str]:
    node_id, equals, value = text.partition("=")
    if not equals or not value or not is_node_id(node_id):
        raise ConfigError(f"{option}: expected id={what}, got {redacted_url(text)[:100]!r}")
    return node_id, value
