"""The built-in adapter, for servers with the seed API.

The seed API is the three routes of the older charging systems: ``POST /`` creates a point, ``GET /`` lists the points,
and ``POST /reservar`` reserves a point (docs/tutorials/test_your_server.md).

The API's description leaves open the place of the parameters (JSON body or query) and the value of ``server_id``. This
module makes guesses, and the trial finds the guesses that work. The trial (``sim.studies.outside.trial``) is the check before
any load: it reserves one point for each pair of owner and asked server.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from sim.errors import TargetError
from sim.studies.outside.adapter import Adapter
from sim.studies.outside.http import KEPT_CHARS, Http, NoDecision, Response, open_session
from sim.studies.outside.openapi import routes_of

ADVICE = "for other routes or fields, write an adapter: recarga init --from adapter"
_RESERVE = "/reservar"
_PLACES = ("json", "params")
_POINT = {"localizacao": "Recarga", "potencia_maxima": 22, "tipo_conector": "CCS2", "preco_kwh": 2}
_ERROR_KEYS = ("erro", "error")
_SUCCESS_KEYS = ("ok", "sucesso", "success", "reservado")
_MESSAGE_KEYS = ("status", "message", "mensagem", "msg", "detail")
_REFUSAL = re.compile(
    r"\b(erro|error|falh|fail|n[aã]o |j[aá] |not |already|ocupad|indispon|unavail|conflit|conflict|recusad|negad|inv[aá]lid)",
    re.IGNORECASE,
)
_SUCCESS = re.compile(r"com sucesso|successfully", re.IGNORECASE)
_NUMBERS_MAX = 5
"""Highest server number that is guessed, besides a server's position among the targets."""


class Seed:
    """The adapter's functions, and the guesses that they use."""

    def __init__(self, targets: list[str]) -> None:
        self.adapter = Adapter("the seed API", self.reserve, create=self.create, taken=self.taken)
        self._targets = targets
        self._paths: dict[str, str] = {}
        """The path of each target's points, once a list was found there."""
        self._create_place: dict[str, str] = {}
        self._owners: dict[str, str] = {}
        self._stated_ids: dict[str, list[Any]] = {}
        """Candidate server ids from the response to each target's last created point."""
        self.reserve_forms: dict[tuple[str, str], tuple[str, Any]] = {}
        """The place of the parameters and the ``server_id``, by (owner, asked server)."""
        self._grants: dict[str, bool] = {}
        """Whether a 2xx response grants a point, as seen in the trial, by the response's wording."""

    def learn(self, response: Response, *, is_grant: bool) -> None:
        """Remember whether a 2xx response has turned out to be a grant. The first meaning of a wording counts."""
        if response.ok:
            self._grants.setdefault(_wording(response), is_grant)

    def create_guesses(self, target: str) -> Iterator[None]:
        """Make ``create`` use one guess after the other."""
        for place in _PLACES:
            self._create_place[target] = place
            yield

    def reserve_guesses(self, owner: str) -> list[tuple[str, Any]]:
        """Return the values that ``reserve_forms`` may need for an owner's points, the most likely first."""
        numbers = [self._targets.index(owner) + 1, *range(_NUMBERS_MAX + 1)]
        prefixes = ("", "server", "server_", "Server_", "servidor", "servidor_")
        names = [f"{prefix}{number}" for prefix in prefixes for number in numbers]
        ids = dict.fromkeys([*self._stated_ids[owner], *numbers, *names, "A", "B", "C"])
        forms = [(place, server_id) for server_id in ids for place in _PLACES]
        # With another id than the owner's own, a server might grant its copy of the point.
        return sorted(forms, key=lambda form: form != self.reserve_forms.get((owner, owner)))

    async def create(self, http: Http, name: str) -> None:
        """Create a point with a ``POST``, and note the point's owner and the server ids that the response suggests."""
        fields: dict[str, Any] = {self._create_place[http.target]: {"nome": name, **_POINT}}
        self._owners[name] = http.target  # a request that gets no decision may have created the point, too
        response = await http.post(self._paths[http.target], **fields)
        # Recarga's ids of points begin with that of the node.
        found = re.findall(r'"(?:server|servidor)(?:_id)?": ?(?:(\d+)|"([^"]+)")|"id": ?"([^".]+)\.', response.text)
        self._stated_ids[http.target] = [int(number) if number else word or node for number, word, node in found[:3]]

    async def reserve(self, http: Http, point: str, driver: str) -> bool:
        """Reserve a point with ``POST /reservar``, and return whether the response's wording means a grant."""
        place, server_id = self.reserve_forms[self._owners[point], http.target]
        fields: dict[str, Any] = {place: {"server_id": server_id, "nome_posto": point, "nome_cliente": driver}}
        response = await http.post(self._paths[http.target].removesuffix("/") + _RESERVE, **fields)
        return self._grants.get(_wording(response), not _says_error(response))

    async def taken(self, http: Http) -> dict[str, bool]:
        """Read a server's list of points, and return whether each point is taken, by the point's name.

        If ``/`` has no points at first, the server's ``/openapi.json`` may name the right path.
        """
        if http.target not in self._paths:
            with suppress(NoDecision, TargetError):
                listed = await _list(http, "/")
                self._paths[http.target] = "/"
                return listed
            has_answered = http.exchanges[-1].status != 0
            self._paths[http.target] = await _described_path(http) if has_answered else "/"
        return await _list(http, self._paths[http.target])


async def _list(http: Http, path: str) -> dict[str, bool]:
    response = await http.get(path)
    try:
        return {point["nome"]: not int(point["disponivel"]) for point in _points_in(response.json())}
    except ValueError, KeyError, TypeError:
        problem = (
            "expected a list of points with nome and disponivel; if the routes are below a path, add it to --target"
        )
        raise TargetError(f"{http.exchanges[-1]}\n{problem}; {ADVICE}") from None


async def _described_path(http: Http) -> str:
    """Return the path of the points beside which a server's description has ``/reservar``; ``/`` if there is none."""
    routes = await routes_of(http.session, http.target)
    for path, methods in routes.items():
        if {"GET", "POST"} <= set(methods) and "POST" in routes.get(path.removesuffix("/") + _RESERVE, ()):
            return path
    return "/"


def _points_in(body: Any) -> list[Any]:
    """Return the items of a list, or of all lists in an object. Raises ``ValueError`` if there is none."""
    members = body.values() if isinstance(body, dict) else [body]
    lists = [member for member in members if isinstance(member, list)]
    if not lists:
        raise ValueError
    return [point for points in lists for point in points]


def _wording(response: Response) -> str:
    """Return a body without words that contain digits: names of points and drivers, ids and times."""
    return " ".join(word for word in re.findall(r"[\w-]+", response.text[:KEPT_CHARS]) if not re.search(r"\d", word))


def _says_error(response: Response) -> bool:
    """Whether the body describes a refusal, as some servers send with status 200."""
    try:
        body = response.json()
    except ValueError:
        body = response.text
    if isinstance(body, list) and body:  # FastAPI's response to Flask's ``return {…}, 409``
        body = body[0]
    if not isinstance(body, dict):
        body = {"ok": body, "message": body}
    if any(body.get(key) for key in _ERROR_KEYS) or any(body.get(key) is False for key in _SUCCESS_KEYS):
        return True
    message = " ".join(str(body.get(key, "")) for key in _MESSAGE_KEYS)
    return bool(_REFUSAL.search(message)) and not _SUCCESS.search(message)


async def is_seed_server(target: str) -> bool:
    """Whether a target lists points as the seed API does, and is no node of Recarga. Sends only reads."""
    async with open_session() as session:
        http = Http(session, target.rstrip("/"), 2)
        with suppress(NoDecision, TargetError):
            await Seed([]).taken(http)
            return (await http.get("/v1/points?limit=1")).status in (404, 405)
    return False
