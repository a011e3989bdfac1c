"""What really flows under charging profiles: phases, minimum current, reaction time, and the quirks of firmware."""

import asyncio

import pytest

from sim.city.charger.connector import Status
from sim.city.charger.energy import Conduct, Vehicle
from sim.city.charger.station import Model
from sim.city.charger.times import to_text
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.scenario.stations.quirks import Quirk
from tests.sim.city.charger.central import START_MS, play

BOTH = pytest.mark.parametrize("dialect", [Dialect16, Dialect201])


async def set_default(central, limit, unit="A", level=0, number=1, start_ms=START_MS - 60_000, later=()):
    """Send a default profile for connector 1, and return the station's status. ``later`` has further starts and limits."""
    periods = [{"startPeriod": start_s, "limit": amount} for start_s, amount in ((0, limit), *later)]
    schedule = {"chargingRateUnit": unit, "chargingSchedulePeriod": periods}
    if start_ms is not None:
        schedule["startSchedule"] = to_text(start_ms)
    content = {"stackLevel": level, "chargingProfilePurpose": "TxDefaultProfile", "chargingProfileKind": "Absolute"}
    if isinstance(central.station.dialect, Dialect16):
        content |= {"chargingProfileId": number, "chargingSchedule": schedule}
        payload = {"connectorId": 1, "csChargingProfiles": content}
    else:
        payload = {"evseId": 1, "chargingProfile": content | {"id": number, "chargingSchedule": [schedule | {"id": 1}]}}
    return (await central.call("SetChargingProfile", payload))["status"]


async def begin(station, **vehicle):
    station.plug_in(1, car := Vehicle(flows=[], **vehicle))
    assert await station.present_card(1, "A")
    return car


async def power_w(station, after_s=1):
    await asyncio.sleep(after_s)
    return station.connectors[1].read(station.clock.now_ms()).power_w


def history(car):
    return [(flow.first_w, flow.conduct) for flow in car.flows]


@BOTH
@pytest.mark.parametrize(("limit", "unit"), [(10, "A"), (6_900, "W")])
def test_a_car_with_one_phase_draws_the_offered_current_on_that_phase(dialect, limit, unit):
    async def story(station, central):
        station.configuration["MeterValuesSampledData"] = "Current.Import"
        await set_default(central, limit, unit)
        await begin(station, phases=1)
        assert await power_w(station, 61) == 2_300
        values = central.of("MeterValues", "TransactionEvent")[-1]["meterValue"][0]["sampledValue"]
        assert [(each["phase"], float(each["value"])) for each in values] == [("L1", 10), ("L2", 0), ("L3", 0)]

    play(story, dialect=dialect)


def test_a_car_takes_nothing_below_its_minimum_current():
    async def story(station, central):
        await set_default(central, 7.9)
        await begin(station, min_current_a=8)
        assert (await power_w(station), station.status(1)) == (0, Status.SUSPENDED_EV)
        await set_default(central, 8)
        assert (await power_w(station), station.status(1)) == (5_520, Status.CHARGING)

    play(story)


def test_a_car_follows_after_its_reaction_time_and_counts_as_unmanaged_until_then():
    async def story(station, central):
        car = await begin(station)
        await set_default(central, 6)
        assert [await power_w(station, 29), await power_w(station, 2)] == [11_000, 4_140]
        assert history(car) == [(11_000, Conduct.UNMANAGED), (4_140, Conduct.OBEYS)]
        assert sum(flow.energy_mj for flow in car.flows) == car.charged_mj

    play(story, Model(reaction_s=30))


def test_a_profile_that_begins_later_by_the_stations_clock_means_full_power():
    async def story(station, central):
        await set_default(central, 0, start_ms=START_MS + 600_000)
        await begin(station)
        assert [await power_w(station), await power_w(station, 600)] == [11_000, 0]

    play(story)


@BOTH
@pytest.mark.parametrize(
    ("quirk", "taken", "refused", "units"),
    [
        (Quirk.ONLY_AMPERES, {}, {"unit": "W"}, ("Current", "A")),
        (Quirk.ONLY_WATTS, {"unit": "W"}, {}, ("Power", "W")),
        (Quirk.STACK_LEVEL_ZERO, {}, {"level": 1}, ("Current,Power", "A,W")),
    ],
)
def test_a_station_rejects_what_its_configuration_does_not_announce(dialect, quirk, taken, refused, units):
    async def story(station, central):
        assert await set_default(central, 6, **refused) == "Rejected"
        assert await set_default(central, 6, **taken) == "Accepted"
        assert station.configuration["ChargingScheduleAllowedChargingRateUnit"] == units[dialect is Dialect201]

    play(story, Model(quirks=(quirk,)), dialect)


@pytest.mark.parametrize(("dialect", "status"), [(Dialect16, "Accepted"), (Dialect201, "Rejected")])
def test_only_the_older_version_takes_a_profile_without_start_or_in_the_place_of_another(dialect, status):
    async def story(_, central):
        assert await set_default(central, 6, start_ms=None) == status
        assert await set_default(central, 6) == "Accepted"
        assert await set_default(central, 6, number=2) == status

    play(story, dialect=dialect)


KEPT = (4_140, Conduct.OBEYS)
FULL = (11_000, Conduct.DISOBEYS)


@pytest.mark.parametrize(
    ("quirks", "expected"),
    [
        ((), [KEPT, KEPT]),
        ((Quirk.REJECTS_PROFILES,), [(11_000, Conduct.UNMANAGED)]),
        ((Quirk.IGNORES_PROFILES,), [FULL]),
        ((Quirk.LOSES_PROFILES,), [KEPT, KEPT, FULL]),
        ((Quirk.IGNORES_AFTER_PAUSE,), [KEPT, FULL]),
        ((Quirk.EARLY_CURRENT,), [FULL, KEPT, KEPT]),
        ((Quirk.SLEEPING_CARS,), [KEPT]),
    ],
)
def test_what_flows_through_a_pause_and_a_lost_connection(quirks, expected):
    async def story(station, central):
        await set_default(central, 6)
        car = await begin(station)
        for limit, for_s in ((6, 60), (0, 700), (6, 60)):
            await set_default(central, limit)
            await asyncio.sleep(for_s)
        station.lose_network()
        await power_w(station, 60)
        assert history(car) == expected

    play(story, Model(quirks=quirks))


def test_a_station_disobeys_from_the_time_at_which_its_lost_profile_falls():
    async def story(station, central):
        await set_default(central, 16, later=[(600, 6)])
        car = await begin(station)
        station.lose_network()
        await power_w(station, 900)
        assert history(car) == [(11_000, Conduct.OBEYS), FULL]

    play(story, Model(quirks=(Quirk.LOSES_PROFILES,)))


@pytest.mark.parametrize(("keeps_memory", "expected"), [(True, KEPT), (False, FULL)])
def test_profiles_outlast_a_restart_only_with_the_memory(keeps_memory, expected):
    async def story(station, central):
        await set_default(central, 6)
        station.restart(keeps_memory=keeps_memory)
        await asyncio.sleep(60)
        car = await begin(station)
        await power_w(station)
        assert history(car) == [expected]

    play(story)


def test_a_profile_whose_answer_times_out_is_in_force():
    async def story(station, central):
        await begin(station)
        assert [await set_default(central, 6), await set_default(central, 7)] == ["Accepted"] * 2
        with pytest.raises(TimeoutError):
            await set_default(central, 10)
        assert await power_w(station) == 6_900

    play(story, Model(quirks=(Quirk.PROFILE_TIMES_OUT,)))
