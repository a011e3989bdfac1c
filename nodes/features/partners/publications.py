"""Reads the points and tariffs that partners publish, through the same API as drivers."""

from hashlib import sha256
from urllib.parse import quote

import orjson

from nodes.cluster.gossip.view import View
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.partners.contract import Contract, PublishedPoint
from nodes.domain.tariffs.catalog import TARIFFS_MAX
from nodes.domain.tariffs.pricing import Tariff, read_tariff, write_tariff
from nodes.errors import PeerTimeout
from nodes.features.partners.bounds import TARIFF_BYTES_MAX
from nodes.features.partners.contracts import caller_under
from nodes.features.partners.messages import PointFacts, Send
from nodes.requests.actions import CallApi, ReadPoint
from nodes.requests.request import Request

_RESPONSE_MS = 1_000
"""Time limit for reading a point or tariff. It is short, because a driver may be waiting for a confirmation."""
_NOT_PRICES = ("country_code", "party_id", "id", "last_updated")
"""Members that a tariff has in the API, but not when it is sent with a bill."""
_TRY_AGAIN = 429


def tariff_from(data: Json | None) -> Tariff | None:
    """Parse a partner's tariff. Returns None if the tariff is missing, too large or unreadable."""
    try:
        is_small = data is not None and len(orjson.dumps(data)) <= TARIFF_BYTES_MAX
    except orjson.JSONEncodeError:  # too deep, or a number beyond 64 bits
        return None
    return read_tariff(data).tariff if is_small else None


def digest_of(tariff: Tariff) -> str:
    """Return a hash that is equal for two tariffs with the same content."""
    content = {name: value for name, value in write_tariff(tariff).items() if name not in _NOT_PRICES}
    return sha256(repr(sorted(content.items())).encode()).hexdigest()[:32]


class Publications:
    """Reads points and tariffs from their owner, because anybody may forge gossip.

    The methods raise ``RequestError`` if a retry may succeed.
    """

    def __init__(self, view: View, send: Send) -> None:
        self._view = view
        self._send = send
        self._digests: dict[tuple[str, int, str], str] = {}
        """Cached tariff digests by partner, the partner's epoch and version id.

        A version never changes, but a restored node reuses version ids.
        """

    async def point(self, point_id: str) -> PublishedPoint | None:
        """Return a point's published price and power, or None if the owner doesn't show the point."""
        shown = await self._read(Request(point_id, ReadPoint(), timeout_ms=_RESPONSE_MS))
        try:
            return PublishedPoint(**PointFacts.model_validate(shown).model_dump())
        except ValueError:
            return None

    async def tariff_digest(self, contract: Contract, tariff_id: str) -> str | None:
        """Return the digest of a tariff's version; None: the partner doesn't show it to this contract."""
        partner = self._view.nodes.get(contract.partner)
        epoch = 0 if partner is None else partner.epoch
        key = contract.partner, epoch, tariff_id
        if key not in self._digests:
            call = CallApi("GET", f"/v1/tariffs/{quote(tariff_id, safe='')}")
            caller = caller_under(contract.id, contract.partner)
            shown = await self._read(Request(contract.partner, call, caller=caller, timeout_ms=_RESPONSE_MS))
            if (tariff := tariff_from(shown.get("tariff"))) is None:
                return None
            if len(self._digests) >= TARIFFS_MAX:
                self._digests.clear()
            self._digests[key] = digest_of(tariff)
        return self._digests[key]

    async def _read(self, request: Request) -> Json:
        """Send a request to the owner, and return the response's body, or an empty object for a refusal."""
        owner = owner_of(request.point_id)
        response = await self._send(request, owner)
        if response.status >= 500 or response.status == _TRY_AGAIN:
            raise PeerTimeout(owner, "it doesn't show the point or the tariff of a bill")
        return response.json() if response.status == 200 else {}
