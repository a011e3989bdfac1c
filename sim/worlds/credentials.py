"""Bearer tokens for the fleet's requests, for nodes that require authentication."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from nodes.auth.key_file import signing_key
from nodes.auth.tokens import Grant, sign
from nodes.requests.actions import PlanTrip, reports_energy
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.responses.response import Response

_LIFETIME_S = 86_400
"""Lifetime of a token: longer than any run."""
_OPERATOR = "recarga-run"

Mint = Callable[[Role, str], str]


class Credentials:
    """Chooses the token for each request: one ``token`` of an operator, or with ``mint`` also one per driver.

    Requests of a driver, and about a driver's reservations, sessions and trips, carry the driver's token; all others
    the operator's, and so do meter readings, which drivers may not report.
    """

    def __init__(self, token: str | None = None, mint: Mint | None = None) -> None:
        self._mint = mint
        self._tokens: dict[str, str] = {}
        self._drivers: dict[str, str] = {}
        """The driver of each reservation, session and trip that a response contained."""
        if token is None and mint is not None:
            token = mint(Role.OPERATOR, _OPERATOR)
        self.operator = {} if token is None else {"Authorization": f"Bearer {token}"}

    @property
    def has_one_token(self) -> bool:
        """Whether all requests carry the same token, and so share its rate limit."""
        return self._mint is None and bool(self.operator)

    @property
    def signs(self) -> bool:
        """Whether tokens are signed here, with the nodes' private keys."""
        return self._mint is not None

    def of(self, request: Request) -> dict[str, str]:
        """Return the authorization header for a request."""
        driver = None if self._mint is None else self._driver_of(request)
        if self._mint is None or driver is None or reports_energy(request.action):
            return self.operator
        if driver not in self._tokens:
            self._tokens[driver] = self._mint(Role.DRIVER, driver)
        return {"Authorization": f"Bearer {self._tokens[driver]}"}

    def learn(self, request: Request, response: Response) -> None:
        """Remember the driver of the reservations, sessions and trips in a response."""
        driver = None if self._mint is None or response.status >= 300 else self._driver_of(request)
        if driver is None:
            return
        body: Any = response.json()
        given = [body, *(body["stops"] if isinstance(request.action, PlanTrip) else ())]
        for entry in given:
            for name in (entry.get("id"), entry.get("reservation_id")):
                if isinstance(name, str):
                    self._drivers[name] = driver

    def _driver_of(self, request: Request) -> str | None:
        action = request.action
        named = getattr(action, "driver_id", None)
        if isinstance(named, str):
            return named
        subjects = (getattr(action, name, None) for name in ("reservation_id", "session_id", "trip_id"))
        return next((self._drivers[name] for name in subjects if name in self._drivers), None)


def token_issuer(keys: Path, cluster: str, ahead_ms: int = 0) -> Mint:
    """Return a function that signs tokens with the nodes' own keys. Raises ``ConfigError``.

    The nodes' clock is ``ahead_ms`` ahead of this machine's.
    """
    return _Issuer(keys.absolute(), cluster, ahead_ms)


class _Issuer:
    """Signs tokens. A worker of the load generator gets the file's path, not the keys."""

    def __init__(self, keys: Path, cluster: str, ahead_ms: int) -> None:
        self._ahead_ms = ahead_ms
        self._path = keys
        self._cluster = cluster
        self._keys = {role: signing_key(keys, (role, _OPERATOR)) for role in (Role.OPERATOR, Role.DRIVER)}

    def __call__(self, role: Role, sub: str) -> str:
        now_ms = time.time_ns() // 1_000_000 + self._ahead_ms
        return sign(self._keys[role], Grant(self._cluster, role, sub), now_ms, _LIFETIME_S)

    def __reduce__(self) -> tuple[type[_Issuer], tuple[Path, str, int]]:
        return _Issuer, (self._path, self._cluster, self._ahead_ms)
