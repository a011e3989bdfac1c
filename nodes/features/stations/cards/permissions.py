"""The node's recent permissions to charge at a station: accepted ``Authorize`` calls and remote starts.

A start that has used a permission is *watched*: it happened between the permission and the arrival of its report.
"""

from dataclasses import dataclass

from nodes.domain.stations.station import canonical_tag
from nodes.features.stations.ocpp.messages import TransactionReport
from nodes.ports import Clock

_AGE_MAX_MS = 300_000
"""Lifetime of a permission. Stations wait a few minutes for a car."""
_PERMISSIONS_MAX = 100


@dataclass(slots=True)
class Permission:
    """The permission for one start with a card or an app tag."""

    given_ms: int
    given_s: float
    """The process time, which goes on when the node's clock is set back."""
    used_by: str | None = None
    """The wording (OCPP 1.6) or the transaction id of the start that has used the permission."""

    def age_ms(self, clock: Clock) -> float:
        """Return the longest time that may have passed since the permission."""
        return max(clock.now_ms() - self.given_ms, 1000 * (clock.monotonic_s() - self.given_s))

    def use(self, start: TransactionReport) -> None:
        """Make a start the one that this permission watches."""
        self.used_by = _name_of(start)


class Permissions:
    """Keeps the last permission of each card at one station."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._by_tag: dict[str, Permission] = {}

    def give(self, id_tag: str) -> None:
        """Note that the node lets a card start a charge now."""
        self._by_tag.pop(canonical_tag(id_tag), None)
        if len(self._by_tag) >= _PERMISSIONS_MAX:
            del self._by_tag[next(iter(self._by_tag))]
        self._by_tag[canonical_tag(id_tag)] = Permission(self._clock.now_ms(), self._clock.monotonic_s())

    def of(self, id_tag: str | None) -> Permission | None:
        """Return a card's permission, used or not, unless the permission has expired."""
        permission = self._by_tag.get(canonical_tag(id_tag or ""))
        return permission if permission and permission.age_ms(self._clock) <= _AGE_MAX_MS else None

    def is_watched(self, id_tag: str | None, report: TransactionReport) -> bool:
        """Whether the node has just watched a report's transaction start with this card."""
        permission = self.of(id_tag)
        return permission is not None and permission.used_by == _name_of(report)


def _name_of(report: TransactionReport) -> str:
    return report.transaction_id or report.wording
