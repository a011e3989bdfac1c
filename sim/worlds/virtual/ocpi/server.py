"""The server side of an OCPI party: the endpoints that a node calls."""

import asyncio
from base64 import b64encode
from collections.abc import Callable
from random import Random
from urllib.parse import parse_qsl, unquote, urlsplit

import orjson

from nodes.ports import WebRequest, WebResponse
from sim.records.history import Json
from sim.scenario.ocpi import Party, PartyFault

_MODULES = dict.fromkeys(("locations", "tariffs", "sessions", "cdrs"), "RECEIVER") | {"tokens": "SENDER"}
_LATENCY_S = (0.01, 0.2)
_SLOW_S = (1.0, 25.0)
_PAGE_SIZE = 10
_BLOCKED_SHARE = 0.2
"""Share of real-time authorisations that are refused although the token is valid."""


def authorization(secret: str) -> str:
    """Return the header for a credentials token."""
    return f"Token {b64encode(secret.encode()).decode()}"


def _response(status_code: int, data: object = None, http_status: int = 200) -> WebResponse:
    return WebResponse(http_status, orjson.dumps({"status_code": status_code, "data": data}))


class PartyServer:
    """A party's endpoints for one node. ``note`` adds a line to the record."""

    def __init__(self, party: Party, rng: Random, note: Callable[..., None], node_ms: Callable[[], int]) -> None:
        """``node_ms`` reads the node's clock."""
        self.fails_next_cdr = False
        self.answers_incompletely = False
        self.listed: list[str] = []
        """The uids in the party's list of tokens. The node must ask about all other tokens in real time."""
        self.origin = f"https://{party.name}.example"
        self.fault: PartyFault | None = None
        self.failing_provider: str | None = None
        """The ``party_id`` of the provider that the fault ``fails_one_provider`` hits."""
        self.tokens: dict[str, Json] = {}
        """The party's tokens, by uid."""
        self.session_ids: dict[str | None, str] = {}
        """The node's session ids, by authorisation reference."""
        self._party = party
        self._rng = rng
        self._note = note
        self._authorizations: set[str] = set()
        self._node_ms = node_ms
        self._cdr_ids: set[str] = set()
        self._failing_cdr_ids: set[str] = set()
        self._locations: dict[str, Json] = {}

    def new_secret(self) -> str:
        """Return a credentials token with which the node may call."""
        secret = self._rng.randbytes(16).hex()
        self._authorizations.add(authorization(secret))
        return secret

    def consent(self, uid: str) -> str:
        """Allow a charge, and return the authorisation reference."""
        reference = self._rng.randbytes(8).hex()
        self._note("consent", uid=uid, reference=reference)
        return reference

    def lose_state(self) -> None:
        """Forget the node's credentials, and all data that the node has sent."""
        self._authorizations.clear()
        self._cdr_ids.clear()
        self._locations.clear()
        self.session_ids.clear()

    async def serve(self, asked: WebRequest) -> WebResponse:
        """Handle a request as the present fault allows."""
        fault = self.fault
        if fault == "down":
            return WebResponse(error="connection refused")
        if asked.headers["Authorization"] not in self._authorizations:
            return _response(2000, http_status=401)
        delay_s = self._rng.uniform(*(_SLOW_S if fault == "slow" else _LATENCY_S))
        is_answered = fault != "loses_responses" and delay_s < asked.timeout_s
        url = urlsplit(asked.url)
        _, module, *ids = map(unquote, url.path.split("/"))
        body = dict(parse_qsl(url.query)) if asked.body is None else orjson.loads(asked.body)
        to = asked.headers.get("OCPI-to-party-id")
        if fault == "fails":
            outcome = "failed"
            response = _response(3000)
        elif fault == "fails_one_provider" and to == self.failing_provider:
            outcome = "failed"
            response = _response(4003) if self._party.is_hub else _response(3000, http_status=500)
        else:
            outcome, response = self._handle(module, ids, body, asked)
        if module == "locations" and outcome == "taken":
            body = self._locations[ids[2]]
        self._note("received", module=module, ids=ids, to=to, body=body, outcome=outcome, is_answered=is_answered)
        await asyncio.sleep(delay_s if is_answered else asked.timeout_s)
        if is_answered and ids[-1:] == ["authorize"] and b'"BLOCKED"' in response.body:
            self._note("refusal", uid=ids[0], node_ms=self._node_ms())
        return response if is_answered else WebResponse(error="no response in time")

    def _handle(self, module: str, ids: list[str], body: Json, asked: WebRequest) -> tuple[str, WebResponse]:
        """Return the outcome for the record, and the response. The ``body`` of a GET is its query."""
        data: object = None
        match module:
            case "versions":
                data = [{"version": self._party.version, "url": f"{self.origin}/details"}]
            case "details":
                urls = {name: f"{self.origin}/{name}" for name in _MODULES}
                data = {"endpoints": [{"identifier": name, "role": _MODULES[name], "url": urls[name]} for name in urls]}
            case "tokens" if not ids:
                return "taken", self._page_of_tokens(asked, int(body["offset"]))
            case "tokens":
                return "taken", self._authorize(ids[0], asked)
            case "locations":
                return self._take_location(ids[2:], body)
            case "sessions":
                self.session_ids[body.get("authorization_reference")] = body["id"]
            case "cdrs":
                return self._take_cdr(body["id"])
        return "taken", _response(1000, data)

    def _take_cdr(self, cdr_id: str) -> tuple[str, WebResponse]:
        if cdr_id in self._cdr_ids:
            return "taken", _response(2000, http_status=409)
        if self.fails_next_cdr:
            self.fails_next_cdr = False
            self._failing_cdr_ids.add(cdr_id)
        if cdr_id in self._failing_cdr_ids:
            return "failed_for_ever", _response(3000, http_status=500)
        if self.fault == "refuses":
            return "refused", _response(2001)
        self._cdr_ids.add(cdr_id)
        return "taken", _response(1000)

    def _take_location(self, ids: list[str], body: Json) -> tuple[str, WebResponse]:
        """Store a whole location, or replace an EVSE of a known location."""
        location_id, *evse_uids = ids
        if evse_uids:
            if (known := self._locations.get(location_id)) is None:
                return "refused", _response(2003, http_status=404)
            body = known | {"evses": [body if evse["uid"] in evse_uids else evse for evse in known["evses"]]}
        self._locations[location_id] = body
        return "taken", _response(1000)

    def _page_of_tokens(self, asked: WebRequest, offset: int) -> WebResponse:
        tokens = [self.tokens[uid] for uid in self.listed if self._is_routed_to(self.tokens[uid], asked)]
        end = offset + _PAGE_SIZE
        link = f'<{self.origin}/tokens?offset={end}>; rel="next"' if end < len(tokens) else ""
        return _response(1000, tokens[offset:end])._replace(link=link, total_count=str(len(tokens)))

    def _is_routed_to(self, token: Json, asked: WebRequest) -> bool:
        """Whether a request reaches a token's provider. A hub finds the provider itself."""
        return self._party.is_hub or asked.headers.get("OCPI-to-party-id") == token["party_id"]

    def _authorize(self, uid: str, asked: WebRequest) -> WebResponse:
        if (token := self.tokens.get(uid)) is None or not self._is_routed_to(token, asked):
            return _response(2004, http_status=404)
        if not token["valid"] or self._rng.random() < _BLOCKED_SHARE:
            rest = {} if self.answers_incompletely else {"token": token}
            return _response(1000, {"allowed": "BLOCKED", **rest})
        return _response(1000, {"allowed": "ALLOWED", "token": token, "authorization_reference": self.consent(uid)})
