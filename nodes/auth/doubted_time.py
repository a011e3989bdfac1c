"""Which tokens count while a node doubts its machine's clock (``nodes.util.trusted_clock``).

The node then has two times, its own count and the machine's, and either may be the right one. A wrong clock must never
give an expired token its rights back, and the doubt must not lock out the operator or the peer who can end it.
"""

from dataclasses import dataclass
from enum import Enum, auto

from nodes.auth.tokens import unverified_claims
from nodes.errors import ConfigError
from nodes.requests.principal import Principal, Role


class TokenUse(Enum):
    """The purpose for which a caller shows a token."""

    READING = auto()
    CHANGING = auto()
    ENDING_DOUBT = auto()
    """An operator's confirmation of the clock, or a peer's ping, which has the peer's time."""


@dataclass(frozen=True, slots=True)
class DoubtedTime:
    """The two times of a node that doubts its clock."""

    counted_ms: int
    machine_ms: int
    is_count_exact: bool
    """False if the node has started in doubt, so that the count lacks the time for which the node was off."""

    def verification_time_ms(self, token: str, use: TokenUse) -> int:
        """Return the time at which to verify a token.

        A token that has expired by the count can only end the doubt. A token from after the count is valid if the
        machine's clock says so, or if the token may have been issued while the node was off.
        """
        try:
            claims = unverified_claims(token)
        except ConfigError:
            return self.counted_ms  # the verification names the flaw
        issued_s = claims.get("iat")
        expires_s = claims.get("exp")
        if not isinstance(issued_s, int) or not isinstance(expires_s, int):
            return self.counted_ms
        is_valid_by_machine = issued_s * 1000 <= self.machine_ms < expires_s * 1000
        if is_valid_by_machine and use is TokenUse.ENDING_DOUBT:
            return self.machine_ms
        if is_valid_by_machine or not self.is_count_exact:
            return max(self.counted_ms, issued_s * 1000)
        return self.counted_ms

    def postpones(self, principal: Principal, use: TokenUse) -> bool:
        """Whether a change has to wait, because the caller's token may have expired while the node was off.

        Nodes go on, because their messages decide trips, and their tokens are valid at one node only.
        """
        assert principal.expires_ms is not None
        may_have_expired = not self.is_count_exact and principal.expires_ms <= self.machine_ms
        return may_have_expired and use is TokenUse.CHANGING and principal.role is not Role.NODE
