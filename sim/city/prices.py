"""A point's tariffs as drivers know them, to estimate costs and idle fees."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from math import inf

from nodes.domain.amounts import minor_digits
from nodes.domain.tariffs.pricing import (
    Tariff,
    idle_fee_from_ms,
    price_usage,
    read_tariff,
    simple_usage,
    without_groups,
)
from sim.records.history import Json


def tariffs_in(file: Json) -> dict[str, Tariff]:
    """Return the tariffs of a points file from ``City.files``, by name."""
    tariffs = {}
    for name, data in file.get("tariffs", {}).items():
        tariff = read_tariff(without_groups(data)).tariff
        assert tariff is not None, "it was checked where it was written"
        tariffs[name] = tariff
    return tariffs


@dataclass(frozen=True, slots=True, eq=False)
class PointPrices:
    """The tariffs of a point. Points with the same tariffs share the object."""

    tariff: Tariff
    of_groups: Mapping[str, Tariff]
    zone: str | None

    def tariff_of(self, group: str | None) -> Tariff:
        """Return the tariff that the drivers of a group pay by."""
        return self.tariff if group is None else self.of_groups.get(group, self.tariff)

    def weekdays(self) -> Iterator[tuple[int, ...]]:
        """Yield the weekdays of each element of the tariffs. Monday is 0, and an element for all days has none."""
        for tariff in (self.tariff, *self.of_groups.values()):
            yield from (restrictions.weekdays for _, restrictions in tariff.elements)

    def free_idle_s(self, group: str | None, start_ms: int, charging_s: float, energy_wh: int) -> float:
        """Return for how long the vehicle can stand after such a charge until that costs a fee."""
        usage = simple_usage(start_ms, round(charging_s * 1000), 1, energy_wh)
        from_ms = idle_fee_from_ms(self.tariff_of(group), usage, self.zone)
        return inf if from_ms is None else max(0.0, (from_ms - start_ms) / 1000 - charging_s)

    def costs_at_most(
        self, price_per_kwh: float, group: str | None, start_ms: int, times_s: tuple[float, float], energy_wh: int
    ) -> bool:
        """Whether a charge costs no more than this per kWh, rounding aside. ``times_s``: charging, and idle after it."""
        charging_ms, idle_ms = (round(time_s * 1000) for time_s in times_s)
        tariff = self.tariff_of(group)
        cost_minor = price_usage(tariff, simple_usage(start_ms, charging_ms, idle_ms, energy_wh), self.zone).incl_minor
        return bool(cost_minor - 1 < price_per_kwh * energy_wh / 1000 * 10 ** minor_digits(tariff.currency))
