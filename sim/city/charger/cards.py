"""Authorization of cards: by the local list, the cache, or the central system."""

from nodes.ports import Clock
from sim.city.charger.dialect import Dialect
from sim.city.charger.memory import Authorization, Memory
from sim.city.charger.uplink import Uplink

ACCEPTED = "Accepted"
_CACHE_MAX = 1_000


class Cards:
    """Authorizes cards. Online the central system decides, unless ``LocalPreAuthorize`` is on."""

    def __init__(self, clock: Clock, memory: Memory, uplink: Uplink, dialect: Dialect) -> None:
        self._clock = clock
        self._memory = memory
        self._uplink = uplink
        self._dialect = dialect

    async def authorize(self, card: str) -> Authorization:
        """Return whether a card may charge."""
        configuration = self._memory.configuration
        known = self.known(card)
        if known is not None and known.status == ACCEPTED and configuration.is_on("LocalPreAuthorize"):
            return known
        response = await self._uplink.ask("Authorize", self._dialect.authorize(card))
        found = None if response is None else self._dialect.authorization(response)
        if found is not None:
            self.learn(card, found)
            return found
        if known is not None and configuration.is_on("LocalAuthorizeOffline"):
            return known
        if known is None and configuration.is_on("AllowOfflineTxForUnknownId"):
            return Authorization(ACCEPTED)
        return Authorization("Invalid")

    def known(self, card: str) -> Authorization | None:
        """Return a card's locally stored authorization, or None. The local list takes precedence over the cache."""
        configuration = self._memory.configuration
        memory = self._memory
        found = memory.local_list.get(card) if configuration.is_on("LocalAuthListEnabled") else None
        if found is None and configuration.is_on("AuthorizationCacheEnabled"):
            found = memory.cache.get(card)
        if found is not None and found.expires_ms is not None and found.expires_ms <= self._clock.now_ms():
            return Authorization("Expired", found.parent, found.expires_ms)
        return found

    def learn(self, card: str, found: Authorization) -> None:
        """Cache the central system's authorization of a card."""
        if not self._memory.configuration.is_on("AuthorizationCacheEnabled"):
            return
        self._memory.cache.pop(card, None)
        self._memory.cache[card] = found
        if len(self._memory.cache) > _CACHE_MAX:
            del self._memory.cache[next(iter(self._memory.cache))]
