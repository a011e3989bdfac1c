"""A station over OCPP 1.6, in virtual time."""

import asyncio
from random import Random

import pytest

from sim.city.charger.connector import Status
from sim.city.charger.energy import MJ_PER_WH, Vehicle
from sim.city.charger.station import Model
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.engine.trace import Trace
from tests.sim.city.charger.central import Central, play

pytestmark = pytest.mark.slow

HOUR_S = 3_600


async def charge(station, connector=1, card="A", seconds=HOUR_S):
    """Charge for a while."""
    station.plug_in(connector)
    assert await station.present_card(connector, card)
    await asyncio.sleep(seconds)
    assert await station.present_card(connector, card)
    station.unplug(connector)


def billed(central: Central) -> dict[int, tuple[str, int, int]]:
    """Return card, first and last register of each transaction, as a central system bills it."""
    starts = {(payload["connectorId"], payload["timestamp"]): payload for payload in central.of("StartTransaction")}
    stops = {payload["transactionId"]: payload for payload in central.of("StopTransaction")}
    return {
        number: (start["idTag"], start["meterStart"], stops[number]["meterStop"])
        for number, start in enumerate(starts.values(), 1)
        if number in stops
    }


def billed_201(central: Central) -> dict[str, tuple[str, int, int]]:
    """The same from the events of 2.0.1, none of which may be missing or change when it is repeated."""
    events: dict[str, dict[int, dict]] = {}
    for payload in central.of("TransactionEvent"):
        number = payload["seqNo"]
        known = events.setdefault(payload["transactionInfo"]["transactionId"], {})
        assert known.setdefault(number, payload) == payload
        assert len(known) == number + 1
    return {
        key: (
            known[0]["idToken"]["idToken"],
            known[0]["meterValue"][0]["sampledValue"][0]["value"],
            known[len(known) - 1]["meterValue"][-1]["sampledValue"][0]["value"],
        )
        for key, known in events.items()
        if known[len(known) - 1]["eventType"] == "Ended"
    }


def truth(station) -> list[tuple[str, int, int]]:
    return [(charge.card, charge.start_wh, charge.end_wh) for charge in station.charges]


def test_a_charge_is_reported_from_boot_to_stop():
    async def story(station, central):
        vehicle = Vehicle(50_000, 30, 11_000)
        station.plug_in(1, vehicle)
        assert await station.present_card(1, "A")
        await asyncio.sleep(HOUR_S)
        assert await station.present_card(1, "A")
        station.unplug(1)
        await station.until(lambda: not station.memory.messages)
        await asyncio.sleep(1)
        assert vehicle.charged_mj // MJ_PER_WH == 11_000
        (start,) = central.of("StartTransaction")
        (stop,) = central.of("StopTransaction")
        (charge,) = station.charges
        assert (start["idTag"], start["meterStart"]) == ("A", 1_234_567)
        assert stop["meterStop"] == charge.end_wh == 1_245_567
        assert stop["reason"] == "Local"
        data = stop["transactionData"]
        assert data[0]["sampledValue"][0] == {
            "value": "1234567",
            "context": "Transaction.Begin",
            "measurand": "Energy.Active.Import.Register",
            "unit": "Wh",
        }
        assert data[-1]["sampledValue"][0]["value"] == "1245567"
        values = [
            int(sample["value"])
            for payload in central.of("MeterValues")
            for sample in payload["meterValue"][0]["sampledValue"]
            if sample["unit"] == "Wh"
        ]
        assert len(values) == 60
        assert values == sorted(values)
        statuses = [each["status"] for each in central.of("StatusNotification") if each["connectorId"] == 1]
        assert statuses == ["Available", "Preparing", "Charging", "Finishing", "Available"]
        assert central.received[0][0] == "BootNotification"

    play(story)


def test_pending_and_rejected_stations_wait_for_the_interval():
    async def story(station, central):
        central.boot = [{"status": "Pending", "interval": 20}, {"status": "Rejected", "interval": 100}]
        station.restart()
        await station.until(lambda: station.uplink.registration == "Pending")
        station.plug_in(1)
        began_s = asyncio.get_running_loop().time()
        assert await central.call("GetLocalListVersion", {}) == {"listVersion": 0}
        await station.until(lambda: station.uplink.registration == "Rejected")
        await station.until(lambda: station.uplink.is_online)
        assert asyncio.get_running_loop().time() - began_s == pytest.approx(120, abs=1)
        boots = [index for index, (action, _) in enumerate(central.received) if action == "BootNotification"]
        assert len(boots) == 4
        assert boots[-1] - boots[-3] == 2, "nothing else was sent"

    play(story)


def test_the_interval_of_the_boot_sets_the_heartbeat():
    async def story(station, central):
        central.boot = [{"status": "Accepted", "interval": 10}]
        station.restart()
        await station.until(lambda: not station.uplink.is_online)
        await station.until(lambda: station.uplink.is_online)
        await asyncio.sleep(65)
        assert len(central.of("Heartbeat")) == 6

    play(story)


def test_offline_transactions_are_reported_later_with_their_own_times():
    async def story(station, central):
        await charge(station, seconds=60)  # so that the station knows the card
        await station.until(lambda: not station.memory.messages)
        await asyncio.sleep(1)  # its last state arrives, too
        central.received.clear()
        station.lose_network()
        assert not await station.present_card(2, "stranger")
        for _ in range(3):
            await charge(station)
            await asyncio.sleep(HOUR_S)
        assert central.received == []
        station.regain_network()
        await station.until(lambda: not station.memory.messages)
        assert [action for action, _ in central.received].count("BootNotification") == 0
        assert len(central.of("StartTransaction")) == 3
        stamps = [
            payload.get("timestamp") or payload["meterValue"][0]["timestamp"]
            for payload in central.of("StartTransaction", "MeterValues", "StopTransaction")
        ]
        assert stamps == sorted(stamps)
        assert stamps[0] < "2026-12-18T10:05"
        assert [payload["transactionId"] for payload in central.of("StopTransaction")] == [2, 3, 4]

    play(story)


@pytest.mark.parametrize("action", ["StartTransaction", "MeterValues", "StopTransaction"])
def test_a_message_whose_response_is_lost_is_repeated_as_it_was(action):
    async def story(station, central):
        lost = iter([True, True])
        central.loses_response = lambda each: each == action and next(lost, False)
        await charge(station)
        await station.until(lambda: not station.memory.messages)
        first, second, third = central.of(action)[:3]
        assert first == second == third
        assert list(billed(central).values()) == truth(station)

    play(story)


def test_a_message_that_always_fails_is_given_up():
    async def story(station, central):
        central.fails = {"StartTransaction"}
        await charge(station)
        await station.until(lambda: not station.memory.messages)
        assert len(central.of("StartTransaction")) == 3
        assert [payload["transactionId"] for payload in central.of("StopTransaction")] == [-1]

    play(story)


def test_a_card_that_the_start_is_refused_for_ends_the_transaction():
    async def story(station, central):
        await charge(station, seconds=60)
        station.lose_network()
        central.cards["A"] = "Blocked"
        station.plug_in(1)
        assert await station.present_card(1, "A"), "the cache still knows it"
        station.regain_network()
        await station.until(lambda: station.charges[-1].end_ms is not None)
        assert station.charges[-1].reason == "DeAuthorized"
        assert not await station.present_card(1, "A")

    play(story)


def test_a_card_before_the_vehicle_waits_for_it():
    async def story(station, _):
        assert await station.present_card(2, "A")
        assert station.status(2) is Status.PREPARING
        station.plug_in(2)
        assert station.status(2) is Status.CHARGING
        assert await station.present_card(1, "B")
        await asyncio.sleep(61)
        assert station.status(1) is Status.AVAILABLE

    play(story)


def test_only_the_same_card_or_its_group_ends_a_transaction():
    async def story(station, central):
        central.parents = {"A": "family", "B": "family"}
        station.plug_in(1)
        assert await station.present_card(1, "A")
        assert not await station.present_card(1, "C")
        assert await station.present_card(1, "B")
        await station.until(lambda: not station.memory.messages)
        (stop,) = central.of("StopTransaction")
        assert stop["idTag"] == "B"

    play(story)


def test_what_ends_a_transaction_is_its_reason():
    async def story(station, central):
        async def begin():
            station.plug_in(1)
            assert await station.present_card(1, "A")
            await asyncio.sleep(100)

        await begin()
        station.unplug(1)
        await begin()
        station.press_emergency_stop()
        assert station.status(2) is Status.FAULTED
        station.release_emergency_stop()
        station.unplug(1)
        await begin()
        station.fail(1)
        assert not await station.present_card(1, "A")
        station.repair(1)
        station.unplug(1)
        await begin()
        station.lose_power()
        await asyncio.sleep(HOUR_S)
        station.regain_power()
        await station.until(lambda: len(central.of("StopTransaction")) == 4)
        reasons = [payload["reason"] for payload in central.of("StopTransaction")]
        assert reasons == ["EVDisconnected", "EmergencyStop", "Other", "PowerLoss"]
        assert station.status(1) is Status.PREPARING
        assert len(central.of("BootNotification")) == 2
        assert list(billed(central).values()) == truth(station)

    play(story)


def test_without_its_memory_a_station_reports_nothing_of_before():
    async def story(station, central):
        station.plug_in(1)
        assert await station.present_card(1, "A")
        await asyncio.sleep(HOUR_S)
        register_wh = station.connectors[1].meter.register_wh
        station.restart(keeps_memory=False)
        await station.until(lambda: station.uplink.is_online and station.has_power)
        await asyncio.sleep(60)
        assert central.of("StopTransaction") == []
        (charge,) = station.charges
        assert charge.is_forgotten
        assert charge.end_wh == register_wh == station.connectors[1].meter.register_wh

    play(story)


def test_plugging_in_is_enough_where_everybody_may_charge():
    async def story(station, _):
        station.plug_in(1)
        await station.until(lambda: station.status(1) is Status.CHARGING)
        assert station.charges[0].card == "FREE"

    play(story, Model(free_card="FREE"))


async def cause_trouble(station, random):
    """Do something to a station that may happen to it."""
    number = random.choice([1, 2])
    connector = station.connectors[number]
    is_on = station.has_power
    event = random.choices(["plug", "card", "network", "power", "restart", "fault"], [30, 40, 12, 8, 5, 5])[0]
    if event == "plug" and connector.vehicle is None:
        station.plug_in(number, Vehicle(50_000, random.randrange(100), random.randrange(1_000, 22_000)))
    elif event == "plug" and random.random() < 0.3:
        station.unplug(number)
    elif event == "card" and is_on:
        station.present_card(number, random.choice("AB"))
    elif event == "network":
        station.lose_network() if station.has_network else station.regain_network()
    elif event == "power" or not is_on:
        station.lose_power() if is_on else station.regain_power()
    elif event == "restart":
        station.restart()
    elif event == "fault":
        station.repair(number) if connector.error else station.fail(number)
    if connector.error and random.random() < 0.3:
        station.repair(number)
    await asyncio.sleep(random.choice([0, 0.01, 1, 100, 5_000]))


@pytest.mark.parametrize("dialect", [Dialect16, Dialect201])
@pytest.mark.parametrize("seed", range(6))
@pytest.mark.nightly_except("0")
def test_whatever_happens_every_watt_hour_is_reported_once(seed, dialect):
    """Connections break, responses are lost, the power fails. What the central system can bill is what was charged."""
    random = Random(seed)

    async def story(station, central):
        central.loses_response = lambda _: random.random() < 0.05
        for _ in range(150):
            await cause_trouble(station, random)
        station.regain_network()
        await asyncio.sleep(10)
        station.regain_power()
        for number, connector in station.connectors.items():
            if connector.vehicle is not None:
                station.unplug(number)
        await station.until(lambda: not station.memory.messages)
        assert len(station.charges) > 5
        bills = billed(central) if dialect is Dialect16 else billed_201(central)
        assert list(bills.values()) == truth(station)
        for number, connector in station.connectors.items():
            register_wh = 1_234_567 + 10_007 * (number - 1)
            for charge in station.charges:
                if charge.connector_id == number:
                    assert charge.start_wh == register_wh, "nothing flows between transactions"
                    register_wh = charge.end_wh
            assert connector.meter.register_wh == register_wh

    play(story, dialect=dialect, seed=seed)


def test_a_seed_plays_the_same_again():
    """Explorations repeat failing runs, callback by callback."""

    def digest():
        random = Random(1)
        trace = Trace()

        async def story(station, _):
            for _ in range(100):
                await cause_trouble(station, random)

        play(story, seed=1, trace=trace)
        return trace.digest()

    assert digest() == digest()
