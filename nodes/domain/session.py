"""A charging session, from plug-in to unplug."""

from bisect import bisect_left
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import (
    Counter,
    Currency,
    EnergyWh,
    Layout,
    Millis,
    PointId,
    PowerW,
    PriceMinor,
    ReservationId,
    SessionId,
    TariffId,
    TimeZone,
    Value,
)


class SessionStatus(StrEnum):
    """The status of a session: ``ACTIVE -> COMPLETED | INVALID``. An invalid session, whose point failed, is not billed."""

    ACTIVE = "ACTIVE"
    COMPLETED = "COMPLETED"
    INVALID = "INVALID"


class ChargeState(StrEnum):
    """A reported state of a session under a tariff.

    The session's vehicle, site, link, bay and clock each have one state at a time.
    """

    CHARGING = "charging"
    IDLE = "idle"
    """The vehicle asks for no power."""
    PAUSED = "paused"
    """The station supplies no power, or has a fault."""
    OFFERED = "offered"
    LOWERED = "lowered"
    """The site has cut the session's power to a level that some cars can't use."""
    LIMITED = "limited"
    """The site gives less than the point's minimum."""
    UNUSED = "unused"
    """The site has taken back the power that an idle vehicle didn't use."""
    ONLINE = "online"
    OFFLINE = "offline"
    CLEARED = "cleared"
    """The bay is not known to be ``AWAITED`` or ``PARKED``."""
    AWAITED = "awaited"
    """The session was started remotely under a reservation, and its station, which is ready, has seen no car."""
    PARKED = "parked"
    """The driver or the car has stopped the charge, and the cable is still plugged in."""
    TIMED = "timed"
    SKIPPED = "skipped"
    """The station's clock may have jumped over this time."""
    CONFIRMED = "confirmed"
    """The node was off, and its clock was confirmed afterwards."""


OF_VEHICLE = (ChargeState.CHARGING, ChargeState.IDLE, ChargeState.PAUSED)
OF_SITE = (ChargeState.OFFERED, ChargeState.LOWERED, ChargeState.LIMITED, ChargeState.UNUSED)
OF_LINK = (ChargeState.ONLINE, ChargeState.OFFLINE)
OF_BAY = (ChargeState.CLEARED, ChargeState.AWAITED, ChargeState.PARKED)
OF_CLOCK = (ChargeState.TIMED, ChargeState.SKIPPED, ChargeState.CONFIRMED)
"""The ``OF_…`` tuples are tracks: groups of mutually exclusive states. A session begins in the first of each."""
ENDED_BY_NODE = ("driver", "window-over", "fault", "point-retired")
"""The reasons of a session's end after which the node tells the station to stop."""
_OF_USAGE = Layout(is_public=False, is_nullable=True, since=9)


@dataclass(slots=True, kw_only=True)
class Session:
    """A charging session, at the price that was reserved. While the session is active, ``cost_minor`` is the cost so
    far.

    The last meter reading is the sum of ``energy_wh``, which is billed, and ``implausible_wh``, which is not.
    """

    id: SessionId
    point_id: PointId
    reservation_id: ReservationId
    driver_id: str
    status: SessionStatus
    started_ms: Millis
    ended_ms: Millis | None = None
    energy_wh: EnergyWh = 0
    cost_minor: Annotated[int, Value("the cost in the currency's minor unit; while charging, the cost so far")] = 0
    price_per_kwh_minor: PriceMinor
    currency: Currency
    max_power_w: PowerW
    """The point's power limit when the session started."""
    max_energy_wh: EnergyWh | None = None
    """The battery's free capacity, if the vehicle reported it."""
    metered_ms: Millis | None = None
    reason: str | None = None
    """Why the session ended: ``driver``, ``window-over``, ``fault``, ``point-retired`` or ``station``.

    The reason is ``not-reserved`` if a station charged although the point wasn't free for this driver.
    """
    epoch: Counter
    """Epoch of the session's last change. ``epoch`` and ``seq`` together are the point's version at that change."""
    seq: Counter
    implausible_wh: Annotated[
        int | None,
        Value("watt-hours that the meter reported and the session cannot have taken; not billed"),
        Layout(since=3, after="energy_wh"),
    ] = None
    station_id: Annotated[str | None, Value("the OCPP station that charges", "CP1"), Layout(since=4)] = None
    transaction_id: Annotated[
        str | None, Value("the station's id for the OCPP transaction", "1804289383"), Layout(since=4)
    ] = None
    id_tag: Annotated[
        str | None, Value("identifier of the card or app that was presented", "04A1B2C3"), Layout(since=4)
    ] = None
    stop_reason: Annotated[
        str | None, Value("why the station stopped the charge, as OCPP names it", "EVDisconnected"), Layout(since=4)
    ] = None
    """The station's reason for the stop. None: the station hasn't reported the end yet, so the bill may still grow."""
    meter_start_wh: Annotated[
        int | None,
        Value("the running total of the station's meter at the session's start, in Wh", 1_204_300),
        Layout(since=4),
    ] = None
    meter_stop_wh: Annotated[
        int | None,
        Value("the running total of the station's meter at the session's last reading, in Wh", 1_211_500),
        Layout(since=4),
    ] = None
    meter_peak_wh: Annotated[int | None, Layout(is_public=False, since=4)] = None
    """The reading before the register went back, in case that was an error (``nodes.domain.stations.meter``)."""
    start_key: Annotated[str | None, Layout(is_public=False, since=7)] = None
    """Digest of the ``StartTransaction`` of OCPP 1.6, which tells a repetition from another start with the same id."""
    departure_ms: Annotated[int | None, Layout(is_public=False, since=8)] = None
    """The driver's planned departure. JSON shows this field and ``wanted_wh`` only if the driver stated them."""
    wanted_wh: Annotated[int | None, Layout(is_public=False, since=8)] = None
    """The energy that the driver wants of the whole session."""
    tariff_id: Annotated[TariffId | None, Layout(since=9)] = None
    """The tariff version that prices the session. None: only ``price_per_kwh_minor`` applies."""
    time_zone: Annotated[TimeZone | None, Layout(since=9)] = None
    """The time zone of the tariff's local times."""
    idle_since_ms: Annotated[int | None, Value("since when the vehicle has asked for no power"), Layout(since=9)] = None
    idle_fee_from_ms: Annotated[
        int | None, Value("from when idle time costs money; may be in the future"), Layout(since=9)
    ] = None
    reserved_ms: Annotated[int | None, Layout(is_public=False, since=9)] = None
    """Time from which the point was held for the session.

    This field and the following fields are set only under a tariff (``nodes.domain.billing.usage``).
    """
    curve: Annotated[tuple[tuple[int, int], ...], _OF_USAGE] = ()
    """The energy curve: pairs of a time and the energy since the start, in order."""
    states: Annotated[tuple[tuple[int, str], ...], _OF_USAGE] = ()
    """Pairs of a time and a ``ChargeState`` value, as they were recorded."""
    lag_ms: Annotated[int | None, Layout(is_public=False, since=12)] = None
    """Upper bound on how far the station's clock is behind. None: the clock is right (``nodes.features.stations.transactions.clock``)."""
    is_lag_steady: Annotated[bool | None, Layout(is_public=False, since=12)] = None
    """Whether the station's clock is known to be behind by the whole of ``lag_ms``."""
    is_untimed: Annotated[bool | None, Layout(is_public=False, since=34)] = None
    """Whether the charge may have taken longer than its times say, with or without a tariff.

    The station's clock was set back, or a report was dated by its arrival.
    """

    def last_of(self, track: tuple[ChargeState, ...]) -> tuple[int, str]:
        """Return the present state of a track, as a pair of the state's start time and the state."""
        return next((state for state in reversed(self.states) if state[1] in track), (self.started_ms, track[0]))

    @property
    def is_awaited(self) -> bool:
        """Whether the station was ready, but no car has come."""
        return self.station_id is None and self.last_of(OF_BAY)[1] == ChargeState.AWAITED

    @property
    def is_parked(self) -> bool:
        """Whether the car is still plugged in after the driver stopped the charge."""
        return self.last_of(OF_BAY)[1] == ChargeState.PARKED

    @property
    def clock_error_ms(self) -> int:
        """How far the station's clock is known to be behind."""
        return self.lag_ms or 0 if self.is_lag_steady else 0

    def curve_with(self, points: tuple[tuple[int, int], ...]) -> tuple[tuple[int, int], ...]:
        """Return the session's curve with its tail replaced by ``points``, from the time of the first point on."""
        return self.curve[: bisect_left(self.curve, points[0][:1])] + points if points else self.curve

    @property
    def reading_wh(self) -> int:
        """The last meter reading."""
        return self.energy_wh + (self.implausible_wh or 0)

    @property
    def is_open(self) -> bool:
        """Whether the session's station has yet to report the end of the transaction."""
        return self.station_id is not None and self.stop_reason is None

    @property
    def stop_pending(self) -> bool:
        """Whether the session has ended at the point, but the station hasn't confirmed the stop, so energy may
        still flow.
        """
        return self.is_open and self.reason in ENDED_BY_NODE

    @property
    def has_closing_reading(self) -> bool:
        """Whether the session has ended, and its last reading was taken at the end or later."""
        return self.ended_ms is not None and self.metered_ms is not None and self.metered_ms >= self.ended_ms
