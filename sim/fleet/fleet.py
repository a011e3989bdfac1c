"""The fleet: plans all vehicles of a run and starts each at its arrival time."""

from bisect import bisect_right
from collections.abc import Container, Generator, Iterator
from functools import partial
from heapq import merge
from itertools import batched, chain, islice
from typing import TYPE_CHECKING, Any

from simpy.events import AllOf, Event, Process

from nodes.util.documents import Problem
from nodes.util.documents.problems import dotted
from sim.city.city import City, build_city
from sim.city.far_points import far_points_warnings
from sim.city.free_time import check_crowds_and_limits
from sim.city.outages import Outage, outages_of
from sim.city.site_power.power_setup import Locate, add_power_sites
from sim.city.tariff_setup import add_groups, add_tariffs
from sim.engine.randomness import Randomness
from sim.fleet.arrivals import arrival_times, count_vehicles
from sim.fleet.own_fleet import log_missed_duties, next_days_plan, own_plans, timetables_of, with_timetables
from sim.fleet.plan import Plan, draw_plan
from sim.fleet.recorded_sessions import (
    RecordedSession,
    check_replay,
    idle_warnings,
    network_for,
    read_sessions,
    replay_plans,
    stations_of,
)
from sim.fleet.site_visitors import SiteVisitors, visitors_of, warnings_of
from sim.fleet.users import Users
from sim.own_code.loading import check_own_code, load
from sim.own_code.processes import start_process
from sim.scenario.advice.size import check_size
from sim.scenario.schema import VEHICLES_MAX, Scenario
from sim.scenario.tariffs.definitions import uses_done_charging
from sim.scenario.visits import VisitBounds

if TYPE_CHECKING:
    from sim.fleet.client.fleet_client import FleetClient
    from sim.fleet.vehicle import Vehicle

_SAMPLE_MAX = 2_000
"""Most plans that are drawn for an estimate, which then takes a fraction of a second."""


class Fleet:
    """The vehicles of a scenario and their city. Raises ``DocumentError`` for invalid files.

    ``locate`` gives problems of the scenario their position: ``LoadedScenario.problem``. The user's own code is
    loaded, so that its errors come before the run, unless ``runs_code`` is False. A scenario that can't fit into memory is
    refused; ``has_nodes`` says that the run's nodes need this machine's memory too.
    """

    def __init__(
        self, scenario: Scenario, locate: Locate | None = None, *, runs_code: bool = True, has_nodes: bool = False
    ) -> None:
        self._scenario = scenario
        self._randomness = Randomness(scenario.seed)
        locate = locate or (lambda path, message: Problem(scenario.name, 1, 1, dotted(path), message))
        # 1. Refuse a scenario that is too large, or whose own code doesn't load.
        check_size(scenario, locate, has_nodes=has_nodes)
        if runs_code:
            check_own_code(scenario, locate)
        # 2. Read the recorded sessions and the timetables, which shape the network.
        replay = scenario.fleet.replay
        if replay is not None and uses_done_charging(scenario):
            replay = replay.model_copy(update={"uses_done_charging": True})
        warnings: list[str] = []
        self._sessions: list[RecordedSession] = [] if replay is None else read_sessions(replay, warnings)
        stations = stations_of(self._sessions) if replay is not None and replay.site is None else []
        network = scenario.network if replay is None else network_for(self._sessions, replay, scenario.network)
        timetables = timetables_of(scenario)
        warnings += (warning for timetable in timetables.values() for warning in timetable.warnings())
        visits = with_timetables(self._visit_bounds(), timetables)
        network = visits.admitted_by(network)
        self.drain_s = visits.drain_s(scenario.time)
        """How long vehicles may stay after ``time.duration_s``: as the scenario says, or else as long as they need."""
        # 3. Build the city, with its tariffs and its sites' power limits.
        zipf_s = scenario.fleet.popularity_zipf_s
        self.city: City = build_city(network, zipf_s, self._randomness, stations, scenario.time.start)
        if scenario.fleet.near_points:
            self.city.near_points_m = scenario.fleet.look_radius_m / 2
        if replay is not None:
            check_replay(self._sessions, replay, scenario.time, self.city)
        check_crowds_and_limits(scenario, self.city, locate)
        add_tariffs(self.city, scenario, locate)
        if replay is not None and replay.site is None and self.city.prices:
            warnings += idle_warnings(self._sessions, replay)
        add_power_sites(self.city, scenario, self.end_s, locate, runs_code=runs_code)
        for site in self.city.power_sites:
            if timetable := timetables.get(site.name):
                site.returns = timetable.first_week()
                site.timetable_s = timetable.partial_span_s()
        # 4. Number the vehicles: the fleet's, then the sites' visitors, then the sites' own.
        count = len(self._sessions) or count_vehicles(scenario.fleet, scenario.time.duration_s, self._randomness)
        self._visitors: list[SiteVisitors] = visitors_of(scenario, self.city.sites, self._randomness, count)
        drawn = count + sum(len(visitors.vehicles) for visitors in self._visitors)
        self._own = own_plans(scenario, self.city, self._randomness, drawn, timetables)
        self._count: int = drawn + len(self._own)
        members = ((plan.group, plan.driver_id, plan.destination) for plan in self._plans() if plan.group is not None)
        add_groups(self.city, scenario, members)
        self.city.warnings += [*warnings, *warnings_of(scenario, self.city)]
        self.outages: list[Outage] = outages_of(scenario, self.city, self._randomness, self.end_s)
        """When chargers are out of service, in virtual runs and those without nodes."""
        if replay is None and (count or scenario.fleet.user_ramp) and not scenario.fleet.near_points:
            places = [point.place for point in self.city.points]
            self.city.warnings += far_points_warnings(network.area, scenario.fleet.look_radius_m, places)
        self.departed = 0
        """Number of vehicles that have finished."""
        self._prepared: Iterator[Plan] | None = None
        self._part = (0, 1)  # this process's index among the processes that share the fleet, and their number

    def _visit_bounds(self) -> VisitBounds:
        """Return the bounds of the visits' lengths and leads, from the vehicle classes or from the recorded sessions."""
        fleet = self._scenario.fleet
        time = self._scenario.time
        if fleet.replay is None:
            return VisitBounds.of(fleet.classes)
        stays_s = [(session.departure - session.arrival).total_seconds() for session in self._sessions]
        last_s = max((session.departure - time.start).total_seconds() for session in self._sessions)
        return VisitBounds(min(stays_s), max(stays_s), fleet.replay.reserve_ahead_s, last_s - time.duration_s)

    @property
    def end_s(self) -> float:
        """When all vehicles have to unplug, in seconds after the scenario's start."""
        return self._scenario.time.duration_s + self.drain_s

    @property
    def numbers(self) -> int:
        """Number of vehicles that the scenario defines, numbered from 0. ``fleet.only`` may select some of them.

        For users, who make as many visits as they can, the result is an upper bound.
        """
        return VEHICLES_MAX if self._scenario.fleet.user_ramp else self._count

    @property
    def size(self) -> int:
        """Number of planned vehicles that take part. The visits of users aren't planned."""
        only = self._scenario.fleet.only
        return self._count if only is None else sum(vehicle < self._count for vehicle in only)

    def last_departure_s(self) -> float:
        """Estimate when the last vehicle leaves if none has to wait. Of a large fleet, only a sample is planned."""
        fleet = self._scenario.fleet
        if fleet.user_ramp:
            return min(self.end_s, self._scenario.time.duration_s + max(kind.usual_visit_s for kind in fleet.classes))
        sample = self._plans(range(0, self.numbers, self.numbers // _SAMPLE_MAX + 1))
        steered = {kind.name for kind in fleet.classes if kind.behaviour}
        departures_s = (plan.arrival_s + (0 if plan.class_name in steered else plan.visit_s) for plan in sample)
        return min(self.end_s, max(departures_s, default=0))

    def prepare(self, index: int = 0, count: int = 1) -> None:
        """Draw all arrival times now: at the start of a live run they would make the first vehicles late.

        Only every ``count``-th vehicle or user will be started, from the number ``index`` on.
        """
        self._part = (index, count)
        plans = _drawn_ahead(self._plans(range(index, self.numbers, count)))
        # Taking the first plan makes the lazy generators draw and sort the arrivals.
        self._prepared = chain(list(islice(plans, 1)), plans)

    def start(self, client: FleetClient) -> Event:
        """Start every vehicle at its arrival time. The event triggers when all have finished."""
        for steered in self._scenario.fleet.classes:
            if steered.behaviour is not None:  # loaded only now, because a worker process gets this object as a pickle
                client.behaviours[steered.name] = steered.behaviour, load(steered.behaviour, "behaviour")
                # SimPy has no hook for new processes, and binds ``process`` to each instance in this way itself.
                client.environment.process = partial(start_process, client.environment)  # type: ignore[method-assign]
        if self._scenario.fleet.user_ramp:
            return Users(client, partial(self._visit, client), *self._part).start()
        return client.environment.process(self._send_off(client))

    def _visit(self, client: FleetClient, plan: Plan) -> Generator[Event, Any]:
        yield from _new_vehicle(plan, client).run()
        self.departed += 1

    def _plans(self, part: range | None = None) -> Iterator[Plan]:
        """Yield the plans of the vehicles that take part, by arrival. Each depends only on the vehicle's number and
        the seed.
        """
        scenario = self._scenario
        only: Container[int] | None
        only = None if scenario.fleet.only is None else frozenset(scenario.fleet.only)
        if part is not None:
            only = part if only is None else frozenset(vehicle for vehicle in only if vehicle in part)
        if scenario.fleet.replay is not None:
            plans = replay_plans(self._sessions, scenario.fleet.replay, self.city, scenario.time.start)
            taking_part = (plan for plan in plans if only is None or plan.vehicle in only)
            yield from sorted(taking_part, key=lambda plan: (plan.arrival_s, plan.vehicle))
            return
        own = (plan for plan in self._own if only is None or plan.vehicle in only)
        yield from merge(self._drawn_plans(only), own, key=lambda plan: plan.arrival_s)

    def _drawn_plans(self, only: Container[int] | None) -> Iterator[Plan]:
        """Yield the plans of the fleet's vehicles and of the sites' visitors, by arrival. ``only`` selects vehicles."""
        scenario = self._scenario
        duration_s = scenario.time.duration_s
        randomness = self._randomness
        anywhere = arrival_times(scenario.fleet, duration_s, randomness, scenario.arrival_steps)
        at_sites = (visitors.arrivals(duration_s, randomness) for visitors in self._visitors)
        for arrival_s, vehicle in merge(anywhere, *at_sites):
            if only is None or vehicle in only:
                visitors = self._visitors_with(vehicle)
                yield draw_plan(scenario.fleet, self.city, randomness, vehicle, arrival_s, visitors, scenario.time)

    def _visitors_with(self, vehicle: int) -> SiteVisitors | None:
        """Return the ``SiteVisitors`` that include a vehicle, or None if the vehicle is no site's visitor."""
        at = bisect_right(self._visitors, vehicle, key=lambda visitors: visitors.vehicles.start)
        return self._visitors[at - 1] if at else None

    def _send_off(self, client: FleetClient) -> Generator[Event, Any]:
        """Start each vehicle's process at its arrival time, until the run closes. Then wait until all have ended."""

        def come_back(plan: Plan, previous: Process | None) -> Generator[Event, Any, tuple[Plan, int]]:
            """Run one stay of a site's own vehicle, after the vehicle's previous stay is over."""
            if previous is not None:
                before, energy_wh = yield previous
                plan = next_days_plan(plan, before, energy_wh, environment.now)
            vehicle = _new_vehicle(plan, client)
            yield from vehicle.run()
            log_missed_duties(plan, vehicle.energy_wh, client.power_log)
            return plan, vehicle.energy_wh

        environment = client.environment
        under_way: dict[int, Process] = {}
        last_stays: dict[str, Process] = {}
        for plan in self._prepared or _drawn_ahead(self._plans()):
            if plan.arrival_s > environment.now:
                yield environment.timeout(plan.arrival_s - environment.now)
            if client.closing.triggered:
                break
            if plan.own is None:
                process = environment.process(_new_vehicle(plan, client).run())
            else:
                process = last_stays[plan.own] = environment.process(come_back(plan, last_stays.get(plan.own)))
            under_way[plan.vehicle] = process
            assert process.callbacks is not None
            process.callbacks.append(partial(self._depart, under_way, plan.vehicle))
        yield AllOf(environment, list(under_way.values()))

    def _depart(self, under_way: dict[int, Process], vehicle: int, _: Event) -> None:
        under_way.pop(vehicle, None)
        self.departed += 1


def _drawn_ahead(plans: Iterator[Plan]) -> Iterator[Plan]:
    """Yield the plans, drawn some at a time: the code stays in the processor's caches, which halves the time."""
    for some in batched(plans, 128):
        yield from some


def _new_vehicle(plan: Plan, client: FleetClient) -> Vehicle:
    """Return the vehicle that plays a plan."""
    from sim.fleet.vehicle import Vehicle  # with all requests of nodes, which checking a scenario does not need

    return Vehicle(plan, client)
