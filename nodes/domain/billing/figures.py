"""Revenue, energy and utilisation of an interval."""

from collections.abc import Iterable
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Revenue:
    """Bills minus credits in one currency."""

    currency: str
    excl_minor: int
    incl_minor: int


@dataclass(slots=True)
class Figures:
    """Revenue, energy and utilisation of ``[from_ms, until_ms)``.

    A charge, its energy and its revenue count in the interval in which the charge ended. A charge's time counts in the
    intervals in which the time passed.
    """

    from_ms: int
    until_ms: int
    charges: int = 0
    energy_wh: int = 0
    revenue: list[Revenue] = field(default_factory=list)
    occupied_ms: int = 0
    """Total duration of all charges within the interval."""
    offered_ms: int = 0
    """Total time that all points were on offer within the interval."""

    @property
    def utilisation(self) -> float | None:
        """The occupied share of the points' time; None without points. A late report may overlap another charge."""
        return round(min(1, self.occupied_ms / self.offered_ms), 4) if self.offered_ms > 0 else None

    def overlap_ms(self, from_ms: int, until_ms: int) -> int:
        """Return the length of the overlap between the given interval and the interval of these figures."""
        return max(0, min(self.until_ms, until_ms) - max(self.from_ms, from_ms))


def added(from_ms: int, until_ms: int, parts: Iterable[Figures]) -> Figures:
    """Return the sum of the parts that lie in an interval. Currencies stay apart."""
    total = Figures(from_ms, until_ms)
    amounts: dict[str, tuple[int, int]] = {}
    for part in parts:
        if from_ms <= part.from_ms and part.until_ms <= until_ms:
            total.charges += part.charges
            total.energy_wh += part.energy_wh
            total.occupied_ms += part.occupied_ms
            total.offered_ms += part.offered_ms
            for added_total in part.revenue:
                excl_minor, incl_minor = amounts.get(added_total.currency, (0, 0))
                amounts[added_total.currency] = excl_minor + added_total.excl_minor, incl_minor + added_total.incl_minor
    total.revenue = [Revenue(currency, *amounts[currency]) for currency in sorted(amounts)]
    return total
