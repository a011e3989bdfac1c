"""Key files for tests, and tokens signed with their keys."""

import time
from collections.abc import Collection
from pathlib import Path
from typing import Any

import orjson

from nodes.auth.keys import Algorithm, new_key, read_keys
from nodes.auth.tokens import Grant, sign
from nodes.requests.principal import Role


class Ring:
    """A key file, as operators keep it."""

    def __init__(self, path: Path, algorithm: Algorithm = Algorithm.EDDSA) -> None:
        self.path = path
        self.jwks: list[dict[str, Any]] = [new_key(algorithm)]
        self.revoked: list[dict[str, Any]] = []
        self.write()

    def write(self) -> None:
        draft = self.path.with_suffix(".new")
        draft.write_bytes(orjson.dumps({"keys": self.jwks, "recarga_revoked": self.revoked}))
        draft.replace(self.path)

    def add(self, algorithm: Algorithm = Algorithm.EDDSA) -> None:
        self.jwks.insert(0, new_key(algorithm))
        self.write()

    def token(
        self,
        role: Role | str = Role.DRIVER,
        sub: str = "ana",
        *,
        cluster: str = "recarga",
        lifetime_s: int = 3600,
        age_s: int = 0,
        nodes: Collection[str] = (),
    ) -> str:
        """Sign a token with the first suitable key, issued ``age_s`` ago. ``nodes`` limit it."""
        grant = Grant(cluster, Role(role), sub, frozenset(nodes) if nodes else None)
        key = read_keys(orjson.dumps({"keys": self.jwks}), "test").signing(grant.role, sub, grant.nodes)
        assert key is not None
        return sign(key, grant, time.time_ns() // 1_000_000 - age_s * 1000, lifetime_s)

    def forged(self, role: str, sub: str) -> str:
        """Sign with the first key although it is limited to others, as somebody who has stolen it could."""
        jwk = {name: value for name, value in self.jwks[0].items() if not name.startswith("recarga_")}
        key = read_keys(orjson.dumps({"keys": [jwk]}), "stolen").keys[0]
        return sign(key, Grant("recarga", Role(role), sub), time.time_ns() // 1_000_000, 3_600)

    def bearer(self, role: Role | str = Role.DRIVER, sub: str = "ana", **more: Any) -> dict[str, str]:
        """Return the ``Authorization`` header with such a token."""
        return {"Authorization": f"Bearer {self.token(role, sub, **more)}"}
