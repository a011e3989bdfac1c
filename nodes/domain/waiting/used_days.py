"""Ended reservations that still count in a site's limit of days per week."""

from nodes.domain.reservation import Reservation, ReservationStatus

KEPT_MS = 8 * 86_400_000
"""How long after its start a reservation can be in the present week, whatever the time zone."""
_USING_A_DAY = (ReservationStatus.FULFILLED, ReservationStatus.NO_SHOW)


class UsedDays:
    """The starts of the reservations that drivers have recently used or missed, by driver and site."""

    __slots__ = ("_by_driver",)

    def __init__(self) -> None:
        self._by_driver: dict[str, list[tuple[str, int]]] = {}

    def add(self, site_id: str, ended: Reservation) -> None:
        """Note an ended reservation. A cancelled reservation uses no day, and neither does a walk-in without an end."""
        if ended.status in _USING_A_DAY and not ended.open_ended:
            known = self._by_driver.get(ended.driver_id, ())
            recent = [(site, start_ms) for site, start_ms in known if start_ms > ended.start_ms - KEPT_MS]
            self._by_driver[ended.driver_id] = [*recent, (site_id, ended.start_ms)]

    def starts_ms(self, site_id: str, driver_id: str) -> list[int]:
        """Return the starts of a driver's recent reservations at a site."""
        return [start_ms for site, start_ms in self._by_driver.get(driver_id, ()) if site == site_id]

    def forget(self, driver_id: str) -> None:
        """Forget a driver who is being erased."""
        self._by_driver.pop(driver_id, None)
