"""Mirrors folders of ``recarga access`` in Kubernetes Secrets, which outlive the pod and which other pods mount."""

import asyncio
import logging
import os
from base64 import b64decode, b64encode
from collections.abc import Sequence
from pathlib import Path

import aiohttp
from pydantic import BaseModel
from yarl import URL

from nodes.errors import ConfigError
from nodes.util.files import PRIVATE, read_secret, write_whole
from nodes.util.http_sessions import direct_session
from nodes.util.tls import client_context

_TIMEOUT = aiohttp.ClientTimeout(total=10)

_log = logging.getLogger(__name__)


class _Metadata(BaseModel):
    resourceVersion: str  # noqa: N815 - Kubernetes' name


class _Secret(BaseModel):
    metadata: _Metadata
    data: dict[str, str] = {}


class SecretMirror:
    """Keeps the files of folders and the entries of Secrets equal. A missing Secret is created.

    If a Secret has changed since the last sync, the entries replace the files. Otherwise the files replace the entries.
    Nothing is deleted, so an emptied Secret is filled again.
    """

    def __init__(self, pairs: Sequence[str], account: Path) -> None:
        """Parse ``pairs`` of ``FOLDER=SECRET``. ``account`` is a service account's folder. Raises ``ConfigError``."""
        self._folders: dict[str, Path] = {}
        for text in pairs:
            folder, _, name = text.rpartition("=")
            if not folder or not name:
                raise ConfigError(f"--secret: expected FOLDER=SECRET, got {text[:100]!r}")
            self._folders[name] = Path(folder)
        host = os.environ.get("KUBERNETES_SERVICE_HOST")
        port = os.environ.get("KUBERNETES_SERVICE_PORT", "443")
        if not host:
            raise ConfigError("--secret works in a Kubernetes pod only: KUBERNETES_SERVICE_HOST is not set")
        namespace = (account / "namespace").read_text().strip()
        self._url = URL.build(scheme="https", host=host, port=int(port)) / "api/v1/namespaces" / namespace / "secrets"
        self._token = account / "token"
        self._tls = client_context(account / "ca.crt")
        self._seen: dict[str, dict[str, str]] = {}

    async def sync(self) -> None:
        """Make folders and Secrets equal. Raises ``ConfigError``."""
        headers = {"Authorization": f"Bearer {read_secret(self._token)}"}  # the kubelet renews it
        connector = aiohttp.TCPConnector(ssl=self._tls)
        async with direct_session(connector, headers=headers, timeout=_TIMEOUT) as session:
            for name, folder in self._folders.items():
                try:
                    await self._sync(session, name, folder)
                except (aiohttp.ClientError, TimeoutError) as error:
                    raise ConfigError(f"cannot sync the Secret {name}: {str(error) or 'no response'}") from None

    async def follow(self, every_s: float) -> None:
        """Sync every ``every_s`` seconds. Never returns."""
        is_failing = False
        while True:
            try:
                await self.sync()
                is_failing = False
            except ConfigError as error:
                if not is_failing:
                    _log.warning("%s. Changes of keys reach the nodes once it works again", error)
                is_failing = True
            await asyncio.sleep(every_s)

    async def _sync(self, session: aiohttp.ClientSession, name: str, folder: Path) -> None:
        secret = await self._read(session, name)
        seen = self._seen.get(name, {})
        for file, content in secret.data.items():
            if content != seen.get(file):
                write_whole(folder / file, b64decode(content), mode=PRIVATE)
        self._seen[name] = secret.data
        files = _encoded_files(folder)
        if files != secret.data:
            # with its version, the patch fails if somebody else has changed the Secret meanwhile
            patch = _Secret(metadata=secret.metadata, data=files).model_dump()
            kind = {"Content-Type": "application/merge-patch+json"}
            async with session.patch(self._url / name, json=patch, headers=kind, raise_for_status=True):
                self._seen[name] = files

    async def _read(self, session: aiohttp.ClientSession, name: str) -> _Secret:
        """Return a Secret, creating the Secret if missing.

        Creation uses server-side apply, because unlike with POST, the right to apply can be limited to the Secret's
        name.
        """
        async with session.get(self._url / name) as response:
            if response.status != 404:
                response.raise_for_status()
                return _Secret.model_validate_json(await response.read())
        kept = {"helm.sh/resource-policy": "keep"}  # or an upgrade deletes it, if the last release has listed it
        empty = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "annotations": kept}}
        url = (self._url / name).with_query(fieldManager="recarga")
        kind = {"Content-Type": "application/apply-patch+yaml"}
        async with session.patch(url, json=empty, headers=kind, raise_for_status=True) as response:
            return _Secret.model_validate_json(await response.read())


def _encoded_files(folder: Path) -> dict[str, str]:
    """Return the files as a Secret's entries, without drafts, whose names begin with a dot."""
    return {path.name: b64encode(path.read_bytes()).decode() for path in folder.glob("[!.]*")}
