"""A charging session as the driver experiences it: plug in with a reservation, charge, unplug."""

import math
from collections.abc import Generator, Iterator
from dataclasses import field
from functools import partial
from typing import Any

from simpy.events import Event

from nodes.domain.commands import Meter, StartReservation, Stop
from nodes.domain.frozen import replaced, statically_frozen
from nodes.requests.request import Request
from sim.city.battery import AC_CONNECTORS, Battery, Curve, linear_taper, typical_curve
from sim.city.charger.energy import Visit
from sim.city.site_power.intake import Intake, ended_at
from sim.fleet.client.request_outcome import RequestOutcome
from sim.fleet.driver import Driver
from sim.fleet.station_stay import StationStay, wait_for_bay
from sim.fleet.supply import Supply, connect, stated_needs
from sim.records.history import Json
from sim.records.power_log import Segment
from sim.scenario.vehicle_class import is_satisfied

_ROUNDING_WH = 1e-7
"""Added before rounding down, so that floating-point errors cost no watt-hour."""


@statically_frozen
class Charge:
    """Parameters of a vehicle's charge at one point. Durations and energies assume the full ``power_w``."""

    power_w: float
    """Maximum power: the smaller of the vehicle's and the point's."""
    capacity_wh: float
    soc: float
    """State of charge at the start, 0 to 1."""
    taper_from: float | None = 0.8
    """State of charge from which ``power_w`` falls linearly. None: ``vehicle_w`` and ``curve`` apply."""
    wanted_wh: float = math.inf
    """Energy after which the driver leaves, if the battery has room for it."""
    vehicle_w: float = math.inf
    """Maximum power that the vehicle takes at this kind of connector."""
    curve: Curve = ()
    phases: int | None = None
    """Number of the point's phases that the vehicle uses; None: all."""
    phase_share: float = 1.0
    room_wh: int = field(init=False, repr=False)
    """Free capacity of the battery, in whole Wh rounded down."""
    target_wh: int = field(init=False, repr=False)
    """Energy that the driver charges if time allows, in whole Wh rounded down."""

    def __post_init__(self) -> None:
        room_wh = int(self.capacity_wh * (1 - self.soc)) if self.soc < 1 else 0
        self.room_wh = room_wh  # type: ignore[misc] # set once
        self.target_wh = int(self.wanted_wh) if self.wanted_wh < room_wh else room_wh  # type: ignore[misc]

    @property
    def duration_s(self) -> float:
        """Time until ``target_wh`` is charged."""
        return self.battery.duration_s(self.power_w, self.target_wh)

    def energy_wh(self, elapsed_s: float) -> int:
        """Return the energy charged after some time, in whole Wh rounded down."""
        return min(int(self.battery.energy_wh(self.power_w, elapsed_s) + _ROUNDING_WH), self.target_wh)

    def intake(self, now_s: float) -> Intake:
        """Return an ``Intake`` for this charge, beginning at ``now_s``, whose offered power may change."""
        return Intake(self.battery, self.power_w, self.target_wh, now_s)

    @property
    def battery(self) -> Battery:
        """The vehicle's battery as it is plugged in."""
        if self.taper_from is None:
            return Battery(self.capacity_wh, self.soc, self.vehicle_w, self.curve)
        return Battery(self.capacity_wh, self.soc, self.power_w, linear_taper(self.taper_from))


CLOSING = RequestOutcome("fail", error="closing")
"""Outcome of a driver who still waited for a point when the run closed."""
_MS = 1000
_IDLE_MIN_S = 1.0
"""A full vehicle that unplugs within this time has not stood idle."""


def _whole_wh(intake: Intake, now_s: float) -> int:
    return int(min(intake.charged_wh(now_s) + _ROUNDING_WH, intake.target_wh))


def _pauses(segments: list[Segment], from_s: float, until_s: float) -> list[tuple[float, float]]:
    """Return the intervals between ``from_s`` and ``until_s`` in which no power flowed."""
    # A pause begins where a segment of power ends, and ends where the next segment begins.
    begins = (from_s, *(end_s for _, end_s, *_ in segments))
    ends = (*(begin_s for begin_s, *_ in segments), until_s)
    return [(begin_s, end_s) for begin_s, end_s in zip(begins, ends, strict=True) if end_s - begin_s >= _IDLE_MIN_S]


class Stay:
    """Plugs in, charges and unplugs on behalf of a driver. The methods are parts of the vehicle's SimPy process."""

    def __init__(self, driver: Driver) -> None:
        self.driver = driver
        self._charges: dict[str, Charge] = {}
        """Cached results of ``charge_of``, by point."""
        self._arrived_s: float | None = None
        """When the driver came to the last reserved point."""
        self._started: tuple[str, int] | None = None
        """The last session that began under a reservation, and the end of that reservation at the time."""

    def arrive(self, reservation: Json, until_s: float) -> Generator[Event, Any, RequestOutcome]:
        """Drive to the reserved point and plug in. Waits for a point that is still in use, until ``until_s``.

        The outcome holds the session, or the reason why there is none.
        """
        driver = self.driver
        arrival_s = driver.simulated_s(reservation["start_ms"]) + driver.plan.lateness_s
        yield from driver.wait(arrival_s - driver.now_s)
        self._arrived_s = driver.now_s
        charge = self.charge_of(reservation["point_id"])
        needs = stated_needs(driver, reservation["point_id"], reservation["end_ms"], charge.target_wh)
        action = StartReservation(reservation["id"], driver.id, charge.room_wh, **needs)
        value = {"reservation_id": reservation["id"], "max_energy_wh": charge.room_wh}
        while not driver.client.closing.triggered:
            yield from wait_for_bay(driver, reservation["point_id"])
            version = reservation.get("version")
            outcome = yield from driver.press("start", reservation["point_id"], action, value, version)
            if outcome.kind == "ok":
                self._started = outcome.body["id"], reservation["end_ms"]
                driver.client.queue.taken(reservation["point_id"])
                return outcome
            body = outcome.body if isinstance(outcome.body, dict) else {}
            if outcome.error == "reservation-over":
                self._note_lateness(reservation, self._arrived_s)
            # A refusal may name when to try again: when the point will be free, or when the window allows a start.
            retry_ms = body.get("free_from_ms") or body.get("start_from_ms")
            if retry_ms is None or driver.simulated_s(retry_ms) > until_s:
                return outcome
            yield from driver.wait(max(1.0, driver.simulated_s(retry_ms) - driver.now_s))
        driver.limited_by.add("drain_s")  # the run has closed before the driver could plug in
        return CLOSING

    def _note_lateness(self, reservation: Json, arrived_s: float) -> None:
        """Record the scenario key that made the driver too late, if any.

        The key is ``lateness_s`` if the window was already over, or else the point's term ``no_show_s``.
        """
        driver = self.driver
        point = driver.client.city.by_id.get(reservation["point_id"])
        came_ms = driver.civil_ms(arrived_s)
        if came_ms >= reservation["end_ms"]:
            driver.limited_by.add("lateness_s")
        elif point is not None and came_ms >= reservation["start_ms"] + point.term_ms("no_show_s"):
            driver.limited_by.add("no_show_s")

    @property
    def wanted_wh(self) -> int:
        """Energy that the driver would charge, if a point and time are available."""
        return self.charge_of("").target_wh  # at no point in particular

    def charge_and_leave(self, session: Json, end_civil_s: float, waited_s: float) -> Generator[Event, Any]:
        """Charge in a session that has begun, unplug, and record the vehicle's outcome."""
        driver = self.driver
        target_wh = self.charge_of(session["point_id"]).target_wh
        outcome = yield from self.charge(session, end_civil_s)
        facts = {"attempts": driver.attempts, "waited_s": round(waited_s, 1), "wanted_wh": target_wh}
        if outcome.kind == "ok":
            body = outcome.body
            driver.end("served", **facts, energy_wh=body["energy_wh"], cost_minor=body["cost_minor"])
        else:
            driver.end("lost", **facts, error=outcome.error)

    def charge(self, session: Json, end_civil_s: float) -> Generator[Event, Any, RequestOutcome]:
        """Charge until the battery is full, the driver returns or the run closes; then unplug.

        ``end_civil_s`` is the end of the reserved window, in seconds since 1970. The outcome holds the bill.
        """
        driver = self.driver
        client = driver.client
        point_id = session["point_id"]
        plan = driver.plan
        plugged_s = driver.now_s
        window_end_s = end_civil_s - driver.civil_ms(0) / _MS
        leaves_s = max(plugged_s, window_end_s + plan.overstay_s)
        leaves_when_full = plan.leaves_when_full and not plan.overstay_s
        if point_id in client.stations:
            return (yield from self._charge_at_station(session, window_end_s, leaves_s, leaves_when_full))

        # 1. Charge. At a point with a tariff, a driver who stays on may report when the vehicle is full.
        charge = self.charge_of(point_id)
        intake = charge.intake(plugged_s)
        tells_idle = point_id in client.city.prices and plan.tells_idle and not leaves_when_full
        until_full = leaves_when_full or tells_idle
        supply = connect(
            driver, session, intake, window_end_s, charge.phases, charge.phase_share, tells_when_full=until_full
        )
        yield from self._stay_plugged(session, intake, supply, window_end_s, leaves_s, until_full)

        # 2. Stand idle, if the driver has reported that.
        if tells_idle and intake.full_s <= driver.now_s < leaves_s:
            leaves_s = self._leaves_idle_s(point_id, plugged_s, leaves_s, intake.full_s)
            if driver.now_s < leaves_s and (yield from self._send_reading(session, intake, "idle")):
                yield from self._stay_plugged(session, intake, supply, window_end_s, leaves_s, when_full=False)

        # 3. Unplug, and stop the session.
        unplugged_s = driver.now_s
        energy_wh = _whole_wh(intake, unplugged_s)
        self._unplug(point_id, intake, supply, plugged_s)
        times_s = plugged_s, window_end_s, leaves_s
        self._note_stay(session, times_s, energy_wh, intake.full_s, is_shared=supply is not None)
        outcome = yield from self._stop(session, energy_wh, round(end_civil_s * _MS))

        # 4. Log the power that has flowed.
        self._log(point_id, charge, plugged_s, window_end_s, unplugged_s, self._flowed(intake, outcome, unplugged_s))
        return outcome

    def _unplug(self, point_id: str, intake: Intake, supply: Supply | None, plugged_s: float) -> None:
        """End the flow of power. The pauses of a shared supply are noted, because a tariff may price them."""
        client = self.driver.client
        now_s = self.driver.now_s
        if supply is not None:
            supply.unplug()
        intake.offer(now_s, 0.0)
        if supply is not None and point_id in client.city.prices:
            client.tell_pauses(point_id, _pauses(intake.segments, plugged_s, min(now_s, intake.full_s)))

    def _stop(self, session: Json, energy_wh: int, end_ms: int) -> Generator[Event, Any, RequestOutcome]:
        """Stop a session whose reservation ends at ``end_ms``, and tell the waiting drivers."""
        driver = self.driver
        # The start's version is the reservation's, too, until the reservation is extended, as the node does at its end.
        is_as_started = self._started == (session["id"], end_ms) and driver.now_s < driver.simulated_s(end_ms) - 1
        version = session["witness"][1] if is_as_started and "witness" in session else None
        stop = Stop(session["id"], energy_wh, driver.id)
        asked = {"id": session["id"], "energy_wh": energy_wh}
        outcome = yield from driver.press("stop", session["point_id"], stop, asked, version)
        driver.client.queue.freed(session["point_id"])
        if outcome.kind == "ok":
            driver.limited_by.update(self._limits_of(session, outcome.body, end_ms))
        return outcome

    def _flowed(self, intake: Intake, stop: RequestOutcome, unplugged_s: float) -> list[Segment]:
        """Return the power that has flowed: none after the point has ended the session by itself."""
        ended_ms = stop.body.get("ended_ms") if stop.kind == "ok" else None
        if ended_ms is not None and (ended_s := self.driver.simulated_s(ended_ms)) < unplugged_s - _IDLE_MIN_S:
            return ended_at(intake.segments, ended_s)
        return intake.segments

    def _charge_at_station(
        self, session: Json, window_end_s: float, leaves_s: float, when_full: bool
    ) -> Generator[Event, Any, RequestOutcome]:
        """Charge at a simulated station, which reports the energy and logs the visit. The outcome has the energy that the
        vehicle really got, also if the bill isn't complete yet.
        """
        driver = self.driver
        plan = self.driver.plan
        point_id = session["point_id"]
        charge = self.charge_of(point_id)
        plugged_s = driver.now_s
        arrived_s = min(plugged_s, plan.wished_s if self._arrived_s is None else self._arrived_s)
        visit = Visit(plan.vehicle, plan.class_name, charge.target_wh, arrived_s, window_end_s)
        stay = StationStay(driver, point_id, charge.battery, visit, charge.phases)
        avoids_fee = not when_full and plan.idle_fee_delay_s < math.inf and point_id in driver.client.city.prices
        leaves_idle_s = partial(self._leaves_idle_s, point_id, plugged_s, leaves_s) if avoids_fee else None
        yield from stay.run(leaves_s, when_full=when_full, leaves_idle_s=leaves_idle_s)
        is_shared = driver.client.city.power_site_of[point_id].definition is not None
        self._note_stay(session, (plugged_s, window_end_s, leaves_s), stay.energy_wh, stay.full_s, is_shared=is_shared)
        yield from stay.wait_for_bill()
        request = Request(point_id, Stop(session["id"], None, driver.id), driver.new_key())
        outcome = yield from driver.send_with_retries("stop", request, {"id": session["id"]})
        driver.client.queue.freed(point_id)
        if outcome.kind != "ok":
            return outcome
        driver.limited_by.update(self._limits_of(session, outcome.body, driver.civil_ms(window_end_s)))
        return replaced(outcome, body=outcome.body | {"energy_wh": stay.energy_wh})

    def _leaves_idle_s(self, point_id: str, plugged_s: float, leaves_s: float, full_s: float) -> float:
        """Return when the driver of a full vehicle unplugs: at ``leaves_s``, or sooner because of an idle fee."""
        sooner_s = full_s + self._tolerated_idle_s(point_id, plugged_s, full_s - plugged_s)
        if sooner_s < leaves_s:
            self.driver.limited_by.add("avoids_idle_fee_share")
        return min(sooner_s, leaves_s)

    def _tolerated_idle_s(self, point_id: str, plugged_s: float, charging_s: float) -> float:
        """Return for how long the driver would leave the full vehicle at a point with a tariff."""
        driver = self.driver
        plan = self.driver.plan
        if plan.idle_fee_delay_s == math.inf:
            return math.inf
        prices = driver.client.city.prices[point_id]
        energy_wh = self.charge_of(point_id).target_wh
        free_s = prices.free_idle_s(plan.group, driver.civil_ms(plugged_s), charging_s, energy_wh)
        return max(0.0, free_s + plan.idle_fee_delay_s)

    def is_affordable(self, point_id: str) -> bool:
        """Whether the driver accepts what the wished charge would probably cost at a point, with all of its power."""
        driver = self.driver
        plan = self.driver.plan
        city = self.driver.client.city
        if (prices := city.prices.get(point_id)) is None:
            return city.by_id[point_id].price_per_kwh <= plan.accepted_price
        charge = self.charge_of(point_id)
        start_s = plan.wished_s
        stay_s = plan.end_of_stay_s(start_s) - start_s
        charging_s = min(stay_s, charge.duration_s)
        idle_s = 0.0 if plan.leaves_when_full else stay_s - charging_s
        times_s = charging_s, idle_s and min(idle_s, self._tolerated_idle_s(point_id, start_s, charging_s))
        start_ms = driver.civil_ms(start_s)
        energy_wh = charge.energy_wh(charging_s)
        return prices.costs_at_most(plan.accepted_price, plan.group, start_ms, times_s, energy_wh)

    def _note_stay(
        self, session: Json, times_s: tuple[float, float, float], energy_wh: int, full_s: float, *, is_shared: bool
    ) -> None:
        """Record what limited a stay that ends now, and how long the vehicle stood idle.

        ``times_s``: when it was plugged in, when its window ends, and when the driver leaves at the latest.
        """
        driver = self.driver
        client = self.driver.client
        plan = self.driver.plan
        point_id = session["point_id"]
        plugged_s, window_end_s, leaves_s = times_s
        charge = self.charge_of(point_id)
        unplugged_s = driver.now_s
        overstay_s = plan.overstay_s
        done_s = min(leaves_s, full_s) if plan.leaves_when_full and not overstay_s else leaves_s
        if client.closing.triggered and unplugged_s < done_s:
            driver.limited_by.add("drain_s")
        elif unplugged_s >= leaves_s and not is_satisfied(energy_wh, charge.target_wh):
            # The driver leaves with too little. What the full power would have given tells whether the site's limit or
            # the time was short.
            unlimited_wh = charge.energy_wh(unplugged_s - plugged_s) if is_shared else energy_wh
            if unlimited_wh > energy_wh + 1:
                driver.limited_by.add("power")
            if not is_satisfied(unlimited_wh, charge.target_wh):
                driver.limited_by.add("stay_s" if plan.leaves_s is None else "ready_by")
        elif done_s < leaves_s and unplugged_s >= done_s:
            driver.limited_by.add("leaves_when_full")
        if overstay_s and unplugged_s > window_end_s:
            driver.limited_by.add("overstay_share")
        if (idle_s := unplugged_s - full_s) > _IDLE_MIN_S:
            driver.idle_s += idle_s
            started_ms = session["started_ms"]
            driver.full.append((point_id, started_ms, started_ms + round((full_s - plugged_s) * _MS)))

    def _stay_plugged(
        self,
        session: Json,
        intake: Intake,
        supply: Supply | None,
        window_end_s: float,
        leaves_s: float,
        when_full: bool,
    ) -> Generator[Event, Any]:
        """Send meter readings until the driver leaves, the session is over, or the run closes.

        With a ``supply``, the time at which the vehicle is full changes with its share.
        """
        driver = self.driver
        client = self.driver.client
        done_s = min(leaves_s, intake.full_s) if when_full and supply is None else leaves_s

        def stays() -> bool:
            is_done = driver.now_s >= done_s or (when_full and driver.now_s >= intake.full_s)
            return not is_done and not client.closing.triggered

        every_s = client.scenario.fleet.meter_every_s if self._readings_affect_bill(session, intake, supply) else None
        while stays():
            wait_s = min(every_s or client.reading_due_s(window_end_s - driver.now_s), done_s - driver.now_s)
            yield from driver.wait(wait_s) if supply is None else supply.wait(wait_s)
            if stays() and not (yield from self._send_reading(session, intake)):
                return

    def _readings_affect_bill(self, session: Json, intake: Intake, supply: Supply | None) -> bool:
        """Whether further meter readings can change the bill.

        Readings matter if the price depends on when the energy flowed, or on pauses where the tariff bills time.
        """
        driver = self.driver
        if (prices := driver.client.city.prices.get(session["point_id"])) is None or driver.now_s >= intake.full_s:
            return False
        plan = driver.plan
        tariff = prices.tariff_of(driver.plan.group)
        if supply is None or tariff.needs_curve:
            return tariff.needs_curve
        may_stand_idle = not plan.leaves_when_full or bool(plan.overstay_s)
        bills_time = any(component.dimension == "TIME" for component in tariff.components)
        return bills_time or (may_stand_idle and tariff.has_idle_fee)

    def _send_reading(self, session: Json, intake: Intake, state: str | None = None) -> Generator[Event, Any, bool]:
        """Send the energy so far, and the vehicle's state if it has changed. Return whether the session goes on."""
        driver = self.driver
        energy_wh = _whole_wh(intake, driver.now_s)
        reading = {"id": session["id"], "energy_wh": energy_wh} | ({} if state is None else {"state": state})
        request = Request(
            session["point_id"], Meter(session["id"], energy_wh, driver.id, state=state), driver.new_key()
        )
        metered = yield from driver.send_with_retries("meter", request, reading)
        return not (metered.error == "session-over" or (metered.kind == "ok" and metered.body["status"] != "ACTIVE"))

    def _log(
        self,
        point_id: str,
        charge: Charge,
        plugged_s: float,
        planned_s: float,
        unplugged_s: float,
        segments: list[Segment],
    ) -> None:
        """Note that the vehicle has charged, and write the stay to the power log if the point belongs to a site."""
        plan = self.driver.plan
        client = self.driver.client
        battery = charge.battery
        self.driver.has_charged = True
        if (site := client.city.power_site_of.get(point_id)) is not None:
            client.power_log.charge(
                site.name,
                point_id,
                plan.vehicle,
                plan.class_name,
                arrival_s=min(plugged_s, plan.wished_s if self._arrived_s is None else self._arrived_s),
                plugged_s=plugged_s,
                departure_s=planned_s,
                unplugged_s=unplugged_s,
                wanted_wh=charge.target_wh,
                max_w=charge.power_w,
                segments=segments,
                phases=charge.phases,
                loads=None if charge.phases is None else site.loads_of(point_id, charge.phases),
                battery=(battery.capacity_wh, battery.soc, battery.max_power_w, battery.curve),
                own=plan.own_record(),
            )

    def _limits_of(self, session: Json, bill: Json, window_end_ms: int) -> Iterator[str]:
        """Yield the scenario keys that limited a session: the point's terms that ended the session, and
        battery limits.
        """
        plan = self.driver.plan
        point = self.driver.client.city.by_id.get(session["point_id"])
        if point is None or plan.station is not None:
            return
        ended_ms = bill.get("ended_ms")
        charge = self.charge_of(point.id)
        if plan.overstay_s and ended_ms == window_end_ms + point.term_ms("late_stop_s"):
            yield "late_stop_s"
        if not plan.names_end and ended_ms == session["started_ms"] + point.term_ms("max_window_s"):
            yield "max_window_s"
        if charge.power_w == plan.power_w < point.max_power_w:
            yield "battery.max_power_w"
        if charge.room_wh + 1 < plan.wanted_wh < math.inf:
            yield "battery.capacity_wh"

    def charge_of(self, point_id: str) -> Charge:
        """Return the vehicle's ``Charge`` at a point. At an unknown point, the vehicle's own maximum power applies."""
        if (charge := self._charges.get(point_id)) is None:
            plan = self.driver.plan
            point = self.driver.client.city.by_id.get(point_id)
            connector, point_w = (None, plan.power_w) if point is None else (point.connector, point.max_power_w)
            vehicle_w = min(plan.power_w, plan.ac_power_w) if connector in AC_CONNECTORS else plan.power_w
            site = self.driver.client.city.power_site_of.get(point_id)
            phases = None
            share = 1.0
            if site is not None and site.power is not None:
                if plan.station is not None:
                    vehicle_w = point_w  # the recorded mean power would hide how fast the site fills
                elif connector in AC_CONNECTORS:
                    phases, share = site.fewer_phases(point_id, plan.phases, vehicle_w)
            power_w = min(vehicle_w, point_w if phases is None else point_w * share)
            curve = typical_curve(connector, point_w)
            charge = Charge(
                power_w, plan.capacity_wh, plan.soc, plan.taper_from, plan.wanted_wh, vehicle_w, curve, phases, share
            )
            self._charges[point_id] = charge
        return charge
