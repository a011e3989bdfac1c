"""A tariff, with the structure of OCPI's, and which of its components applies at a moment."""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fractions import Fraction
from functools import cached_property, lru_cache
from itertools import accumulate
from operator import attrgetter, xor
from typing import Literal, NamedTuple

from nodes.domain.amounts import minor_digits

Number = int | Fraction
Dimension = Literal["ENERGY", "TIME", "PARKING_TIME", "FLAT"]
KINDS = {"ENERGY": "energy", "TIME": "time", "PARKING_TIME": "idle", "FLAT": "start"}
"""Our words for OCPI's dimensions."""
DAY_S = 86_400
WEEKDAYS = ("MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY")
_ALL_ELEMENTS = ~0
"""The bit set in which every element's bit is set."""


class Tax(NamedTuple):
    """A tax, as a percentage of the net price, or of the gross price, as Brazil's ICMS is."""

    name: str
    percent: Fraction
    is_of_gross: bool = False


class Component(NamedTuple):
    """The price of one dimension."""

    dimension: Dimension
    price: Fraction
    """The price per kWh, per hour or once. Net or gross, as the tariff says."""
    taxes: tuple[Tax, ...] = ()
    step: int = 1
    """The step to which the volume is rounded up, in Wh or seconds. 0: no rounding."""

    @property
    def tax_percent(self) -> Number:
        """The total of the component's taxes, in percent of the net price."""
        stated = sum(tax.percent for tax in self.taxes)
        of_gross = sum(tax.percent for tax in self.taxes if tax.is_of_gross)
        return Fraction(100 * stated, 100 - of_gross) if of_gross else stated


class Bounds(NamedTuple):
    """The values from ``low`` up to, but without, ``high``. ``None`` is no bound."""

    low: Number | None = None
    high: Number | None = None

    def contains(self, least: Number, most: Number) -> bool:
        """Whether all values from ``least`` to ``most`` are within."""
        return (self.low is None or least >= self.low) and (self.high is None or most < self.high)


UNBOUNDED = Bounds()


class Moment(NamedTuple):
    """The time, energy, duration, power and current against which restrictions are tested."""

    local_s: int
    """Seconds since 1970 on the location's clock."""
    energy_wh: Number = 0
    duration_s: int = 0
    power_w: tuple[Number, Number] | None = None
    """The minimum and maximum power, if known."""
    current_a: tuple[Number, Number] | None = None


@dataclass(frozen=True, slots=True)
class Restrictions:
    """The conditions under which an element applies. All conditions must hold."""

    from_s: int = 0
    """Start of the hours in which the element applies, in seconds since local midnight."""
    until_s: int = DAY_S
    """End of the hours. Less than ``from_s`` if the hours wrap past midnight."""
    weekdays: tuple[int, ...] = ()
    """The weekdays on which the element applies. Monday is 0. Empty: all days."""
    days: Bounds = UNBOUNDED
    """Local dates, as days since 1970."""
    energy_wh: Bounds = UNBOUNDED
    duration_s: Bounds = UNBOUNDED
    power_w: Bounds = UNBOUNDED
    current_a: Bounds = UNBOUNDED
    reservation: str | None = None

    @property
    def has_hours(self) -> bool:
        """Whether the restrictions depend on the time of day."""
        return (self.from_s, self.until_s) != (0, DAY_S)


UNRESTRICTED = Restrictions()


class Element(NamedTuple):
    """Components that apply under the same restrictions; at most one for each dimension."""

    components: tuple[Component, ...]
    restrictions: Restrictions = UNRESTRICTED


class Limit(NamedTuple):
    """A minimum or maximum price of a session. At least one of the amounts is given."""

    net: Fraction | None
    gross: Fraction | None


@dataclass(frozen=True)
class Tariff:
    """The rules that determine the cost of a charge. Create a tariff with ``read_tariff``."""

    currency: str
    elements: tuple[Element, ...]
    tax_included: str = "NO"
    """Whether the prices include taxes: ``YES``, ``NO`` or ``N/A``."""
    min_price: Limit | None = None
    max_price: Limit | None = None
    idle_grace_s: int = 0
    """Free time at the beginning of each span in which the vehicle asks for no power."""
    valid_from_s: int | None = None
    valid_until_s: int | None = None
    texts: tuple[tuple[str, str], ...] = ()
    """Descriptions for drivers, as pairs of language and text."""
    other_members: str = "{}"
    """JSON of OCPI's members that change no price, such as ``energy_mix``."""
    idle_max: Fraction | None = None
    """Maximum idle fee of a session. Net or gross, like the tariff's prices."""

    @cached_property
    def components(self) -> tuple[Component, ...]:
        """The components of all elements."""
        return tuple(component for element in self.elements for component in element.components)

    @cached_property
    def needs_time_zone(self) -> bool:
        """Whether a price depends on the local time or date."""
        return any(
            restrictions.has_hours or restrictions.weekdays or restrictions.days != UNBOUNDED
            for _, restrictions in self.elements
        )

    @cached_property
    def needs_power(self) -> bool:
        """Whether a price depends on the power."""
        return any(restrictions.power_w != UNBOUNDED for _, restrictions in self.elements)

    @cached_property
    def needs_current(self) -> bool:
        """Whether a price depends on the current."""
        return any(restrictions.current_a != UNBOUNDED for _, restrictions in self.elements)

    @cached_property
    def needs_curve(self) -> bool:
        """Whether a total can depend on when the energy flowed."""
        return any(
            restrictions != Restrictions(reservation=restrictions.reservation) for _, restrictions in self.elements
        )

    @cached_property
    def has_idle_fee(self) -> bool:
        """Whether a vehicle that asks for no power may have to pay for its time."""
        return any(component.dimension == "PARKING_TIME" and component.price > 0 for component in self.components)

    @cached_property
    def idle_tax_percent(self) -> Number:
        """The taxes on the tariff's first price for idle time, in percent of the net price."""
        return next(
            (component.tax_percent for component in self.components if component.dimension == "PARKING_TIME"), 0
        )

    @cached_property
    def prices_reservations(self) -> bool:
        """Whether a reservation may cost something."""
        return any(
            restrictions.reservation and any(part.price for part in parts) for parts, restrictions in self.elements
        )

    @cached_property
    def time_unit(self) -> tuple[str, int]:
        """The unit to show prices of time in, and its seconds: minutes, unless such a price has endless decimals."""
        hourly = (component.price for component in self.components if component.dimension in ("TIME", "PARKING_TIME"))
        return ("min", 60) if all((price * 10**6 / 60).denominator == 1 for price in hourly) else ("h", 3600)

    def is_valid_at(self, at_ms: int) -> bool:
        """Whether a session may begin under this tariff at ``at_ms``."""
        return Bounds(self.valid_from_s, self.valid_until_s).contains(at_ms // 1000, at_ms // 1000)

    def match(self, dimension: Dimension, moment: Moment, state: str = "charging") -> tuple[int, Component] | None:
        """Return the element's index and the component that price a dimension at a moment, in a period with
        ``state``.
        """
        return self.first(dimension, self.holding(moment), state)

    def holding(self, moment: Moment) -> int:
        """Return the elements whose restrictions hold at a moment, as one bit for each."""
        return self._index.holding(moment) if self.needs_curve else _ALL_ELEMENTS

    def first(self, dimension: Dimension, holding: int, state: str) -> tuple[int, Component] | None:
        """Return the index and component of the first element that prices a dimension in a period with ``state``.

        Only the elements in the bit set ``holding`` are considered. Returns None if no such element has a price.
        """
        for reservation in _RESERVATIONS_BY_STATE.get(state, (None,)):
            elements, components = self._candidates.get((dimension, reservation), (0, {}))
            if found := elements & holding:
                lowest_bit = found & -found
                index = lowest_bit.bit_length() - 1
                return index, components[index]
        return None

    def net_and_gross(self, amount: Fraction, tax_percent: Number) -> tuple[Fraction, Fraction]:
        """Return the net and the gross value of an amount that is stated like this tariff's prices."""
        if not tax_percent:
            return amount, amount
        factor = Fraction(100 + tax_percent, 100)
        return (amount / factor, amount) if self.tax_included == "YES" else (amount, amount * factor)

    def gross_price(self, component: Component) -> Fraction:
        """Return a component's price per unit, including taxes."""
        return self.net_and_gross(component.price, component.tax_percent)[1]

    @cached_property
    def _candidates(self) -> dict[tuple[Dimension, str | None], tuple[int, dict[int, Component]]]:
        """The bit set of the elements that have a price, and their components, by dimension and kind of reservation."""
        found: dict[tuple[Dimension, str | None], dict[int, Component]] = {}
        for index, (components, restrictions) in enumerate(self.elements):
            for component in components:
                found.setdefault((component.dimension, restrictions.reservation), {})[index] = component
        return {key: (sum(1 << index for index in components), components) for key, components in found.items()}

    @cached_property
    def _index(self) -> _Index:
        return _Index([restrictions for _, restrictions in self.elements])


class _Axis:
    """An index of the elements that hold at each value of one quantity. A set of elements has one bit per element."""

    def __init__(self, bounds: Iterable[Bounds]) -> None:
        """Build the index. Bounds whose ``low`` is above their ``high`` wrap around, as hours do at midnight."""
        lowest = self.unbounded = 0
        changes: dict[Number, int] = {}
        for index, (low, high) in enumerate(bounds):
            lowest |= (low is None or (high is not None and low > high)) << index
            self.unbounded |= (low is None and high is None) << index
            for edge in (low, high):
                if edge is not None:
                    changes[edge] = changes.get(edge, 0) ^ 1 << index
        self._edges = sorted(changes)
        self._sets = list(accumulate(map(changes.__getitem__, self._edges), xor, initial=lowest))

    def at(self, value: Number) -> int:
        return self._sets[bisect_right(self._edges, value)]

    def over(self, span: tuple[Number, Number] | None) -> int:
        """Return the elements that hold at both ends of a span.

        If the quantity is unknown, only unbounded elements hold.
        """
        return self.at(span[0]) & self.at(span[1]) if span else self.unbounded


class _Index:
    """Finds the elements whose restrictions hold by binary search: testing 500 for each period of a month takes seconds."""

    def __init__(self, restrictions: Sequence[Restrictions]) -> None:
        self._hours = _Axis(Bounds(restriction.from_s, restriction.until_s) for restriction in restrictions)
        self._days, self._energy, self._duration, self._power, self._current = (
            _Axis(map(attrgetter(name), restrictions))
            for name in ("days", "energy_wh", "duration_s", "power_w", "current_a")
        )
        self._weekdays = [
            sum((day in (restriction.weekdays or [day])) << index for index, restriction in enumerate(restrictions))
            for day in range(7)
        ]

    def holding(self, moment: Moment) -> int:
        day, time_s = divmod(moment.local_s, DAY_S)
        by_clock = self._hours.at(time_s) & self._weekdays[weekday_of(day)] & self._days.at(day)
        by_use = self._energy.at(moment.energy_wh) & self._duration.at(moment.duration_s)
        return by_clock & by_use & self._power.over(moment.power_w) & self._current.over(moment.current_a)


_RESERVATIONS_BY_STATE = {"reserved": ("RESERVATION",), "expired": ("RESERVATION_EXPIRES", "RESERVATION")}


def weekday_of(day: int) -> int:
    """Return the weekday of a day since 1970, which began on a Thursday."""
    return (day + 3) % 7


@lru_cache(maxsize=256)
def simple_tariff(price_per_kwh_minor: int, currency: str) -> Tariff:
    """Return the tariff that has only a gross price per kWh."""
    energy = Component("ENERGY", Fraction(price_per_kwh_minor, 10 ** minor_digits(currency)))
    return Tariff(currency, (Element((energy,)),), "YES")
