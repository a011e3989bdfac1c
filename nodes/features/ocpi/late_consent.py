"""Finds the payer of a charge that a station reports late, by the consent at the time of the charge."""

from dataclasses import replace

from nodes.domain.partners.contract import home_of
from nodes.features.ocpi import queries
from nodes.features.ocpi.parties import Parties
from nodes.features.ocpi.publication import Publication
from nodes.features.ocpi.tokens import LATE_REPORT_MS, Tokens
from nodes.features.partners.books import Books
from nodes.features.partners.cards import CARD_GRACE_MS
from nodes.ports import Clock
from nodes.store.journal import Journal

_CLOCK_ERROR_MS = 60_000
"""Tolerance for stations' clocks: a charge may seem to begin this long before the authorisation."""
_NOTED_WITHIN_MS = 1_000
"""Time after a response within which the response enters the card's history."""


class LateConsent:
    """Judges a party's consent at the time of the charge. Whether the charge may go on is decided by ``PartyCards``."""

    def __init__(
        self, journal: Journal, clock: Clock, books: Books, parties: Parties, publication: Publication, tokens: Tokens
    ) -> None:
        self._journal = journal
        self._clock = clock
        self._books = books
        self._parties = parties
        self._publication = publication
        self._tokens = tokens

    async def payer(
        self, id_tag: str, station_id: str, point_id: str, began_ms: int, connected_ms: int = 0
    ) -> str | None:
        """Return the id of a stored pass for the charge; None: no party had consented when the charge began.

        ``connected_ms`` is the time at which the station came back.
        """
        is_too_old = began_ms < self._clock.now_ms() - LATE_REPORT_MS
        if not self._parties.by_name or point_id not in self._publication.places or is_too_old:
            return None
        answered = await self._answered_pass(id_tag, station_id, point_id, began_ms, connected_ms)
        return answered or await self._whitelisted_pass(id_tag, station_id, began_ms)

    async def had_refused(self, driver_id: str, began_ms: int) -> bool:
        """Whether the driver is the pass of a card that its provider refused when a charge began."""
        if home_of(driver_id) not in self._parties.by_name:
            return False
        consent = await self._books.read(queries.find_pass, driver_id)
        if consent is None or consent.auth_method == "COMMAND":
            return False
        return await self._tokens.was_refused(consent, began_ms)

    async def _answered_pass(
        self, id_tag: str, station_id: str, point_id: str, began_ms: int, connected_ms: int
    ) -> str | None:
        """Return the id of an unused pass from a real-time authorisation at the station shortly before the charge."""
        _, evse = self._publication.places[point_id]
        span_ms = began_ms - CARD_GRACE_MS, began_ms + _CLOCK_ERROR_MS
        for consent in await self._books.read(queries.list_passes_without_session, id_tag, *span_ms):
            is_for_evse = not consent.evse_uids or evse.uid.upper() in consent.evse_uids
            is_response_here = (
                consent.auth_method == "AUTH_REQUEST" and consent.station_id == station_id and is_for_evse
            )
            # The response that began the charge may seem to come after it. A response to the late report does come after it.
            has_begun_charge = began_ms - _NOTED_WITHIN_MS <= consent.created_ms < connected_ms
            if is_response_here and (has_begun_charge or not await self._tokens.was_refused(consent, began_ms)):
                return consent.id
        return None

    async def _whitelisted_pass(self, id_tag: str, station_id: str, began_ms: int) -> str | None:
        """Store a pass if exactly one provider's token was valid when the charge began."""
        claims = await self._tokens.valid_at(id_tag, began_ms)
        if len({token.owner for _, token in claims}) != 1:
            return None
        party, token = claims[0]
        consent = self._parties.new_pass(party.id, token, "WHITELIST", None)
        consent = replace(consent, id_tag=id_tag, station_id=station_id, created_ms=began_ms)
        journal = self._journal
        await journal.flushed(journal.register(consent))
        return consent.id
