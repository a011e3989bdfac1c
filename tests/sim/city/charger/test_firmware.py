"""The quirks of firmware: what the central system gets, while the meter counts as always."""

import asyncio
from pathlib import Path

import pytest

from nodes.features.stations.ocpp.schemas import CallFailed
from sim.city.charger.connector import Status
from sim.city.charger.station import Model
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.scenario.stations.quirks import Quirk
from tests.sim.city.charger.central import Central, play

BOTH = pytest.mark.parametrize("dialect", [Dialect16, Dialect201])
START_WH = 50_000


def model(*quirks: Quirk) -> Model:
    """A station that delivers 100 Wh a minute."""
    return Model(power_w=6_000, register_wh=START_WH, quirks=quirks)


async def charge(station, seconds=150, connector=1, card="A"):
    station.plug_in(connector)
    assert await station.present_card(connector, card)
    await asyncio.sleep(seconds)
    station.unplug(connector)
    await asyncio.sleep(60)


def reports(central: Central) -> list[tuple[str, object, int]]:
    """Return kind, transaction and last register of each message with a reading, in either version."""
    found = []
    for action, payload in central.received:
        if "meterValue" in payload:
            register_wh = int(payload["meterValue"][-1]["sampledValue"][0]["value"])
            kind = payload.get("eventType", "Updated")
            found.append((kind, payload.get("transactionInfo", payload)["transactionId"], register_wh))
        elif action == "StartTransaction":
            found.append(("Started", None, payload["meterStart"]))
        elif action == "StopTransaction":
            found.append(("Ended", payload["transactionId"], payload["meterStop"]))
    return found


def arriving(central: Central) -> list[str]:
    """Return a list that gets the texts which arrive over the present connection."""
    texts = []
    receive = central.connection.receive
    central.connection.receive = lambda text: (texts.append(text), receive(text))
    return texts


def reports_of(dialect, quirk: Quirk, *seconds: int) -> list[tuple[str, object, int]]:
    """Return the reports of charges of these lengths, one after the other."""
    found = []

    async def story(station, central):
        for each in seconds:
            await charge(station, each)
        found.extend(reports(central))

    play(story, model(quirk), dialect)
    return found


@BOTH
@pytest.mark.parametrize(
    ("quirk", "expected"),
    [(Quirk.SAMPLES_FROM_ZERO, [50_000, 100, 200, 50_250]), (Quirk.START_FROM_ZERO, [0, 50_100, 50_200, 250])],
)
def test_samples_have_another_scale_than_start_and_stop(dialect, quirk, expected):
    assert [register_wh for *_, register_wh in reports_of(dialect, quirk, 150)] == expected


@pytest.mark.parametrize(
    ("quirk", "expected"),
    [
        (Quirk.ID_MAX, [2**63 - 1] * 2),
        (Quirk.ID_MINUS_ONE, [-1, -1]),
        (Quirk.ID_ZERO, [0, 0]),
        (Quirk.ID_COUNTER, [1, 2]),
        (Quirk.ID_TRUNCATED, [7, 8]),
    ],
)
def test_readings_and_stops_have_another_id_than_the_central_system_gave(quirk, expected):
    async def story(station, central):
        central.ids_from = 3 * 2**16 + 7
        await charge(station, 90)
        await charge(station, 90)
        named = [name for kind, name, _ in reports(central) if kind != "Started"]
        assert named == [expected[0], expected[0], expected[1], expected[1]]

    play(story, model(quirk))


def test_the_stop_of_a_refused_card_has_the_card_and_no_id():
    async def story(station, central):
        station.configuration["LocalPreAuthorize"] = "true"
        await charge(station)
        central.cards["A"] = "ConcurrentTx"
        await charge(station, connector=2)
        stops = [(each["transactionId"], each.get("idTag"), each["reason"]) for each in central.of("StopTransaction")]
        assert stops == [(1, None, "EVDisconnected"), (-1, "A", "DeAuthorized")]

    play(story, model(Quirk.REFUSED_WITHOUT_ID))


@BOTH
def test_readings_name_the_transaction_that_has_ended(dialect):
    *_, first_stop, _, reading, second_stop = reports_of(dialect, Quirk.STALE_ID, 90, 90)
    assert reading == ("Updated", first_stop[1], 50_250)
    assert second_stop[1] != first_stop[1]


@BOTH
def test_a_second_stop_has_the_register_of_the_next_charge(dialect):
    stops = [each[1:] for each in reports_of(dialect, Quirk.SECOND_STOP, 90, 150) if each[0] == "Ended"]
    assert [register_wh for _, register_wh in stops] == [50_150, 50_250, 50_400]
    assert stops[0][0] == stops[1][0] != stops[2][0]


@BOTH
def test_a_station_hangs_up_after_its_stop_and_does_not_repeat_it(dialect):
    async def story(station, central):
        first = central.connection
        texts = arriving(central)
        await charge(station)
        assert first.ended.done()
        assert station.uplink.is_online
        assert "50250" in texts[-1]
        assert not station.memory.messages
        assert central.connection is not first
        assert len([each for each in reports(central) if each[0] == "Ended"]) <= 1

    play(story, model(Quirk.HANGS_UP), dialect)


@BOTH
def test_every_other_stop_is_never_sent(dialect):
    assert [each[2] for each in reports_of(dialect, Quirk.NO_STOP, 90, 90, 90) if each[0] == "Ended"] == [50_300]


@BOTH
def test_a_station_restarts_during_a_charge_and_has_forgotten_it(dialect):
    async def story(station, central):
        await charge(station, 600)
        assert len(central.of("BootNotification")) == 2
        assert "Ended" not in {kind for kind, *_ in reports(central)}
        assert station.charges[0].end_wh == START_WH + 500

    play(story, model(Quirk.FORGETS_CHARGE), dialect)


@BOTH
@pytest.mark.parametrize(
    ("quirk", "answers"),
    [
        (Quirk.REJECTS_STOP, ["Rejected", "Rejected", "Rejected"]),
        (Quirk.FAILS_STOP, ["CallFailed", "CallFailed", "Accepted"]),
        (Quirk.IGNORES_STOP, ["Accepted", "Accepted", "Accepted"]),
        (Quirk.STOP_TIMES_OUT, ["TimeoutError", "TimeoutError", "Accepted"]),
    ],
)
def test_a_station_goes_on_charging_when_it_is_asked_to_stop(dialect, quirk, answers):
    async def story(station, central):
        station.plug_in(1)
        await station.present_card(1, "A")
        await asyncio.sleep(1)
        action = "RemoteStopTransaction"
        meant = 1
        if dialect is Dialect201:
            action = "RequestStopTransaction"
            meant = station.charges[0].transaction
        for expected in answers:
            assert station.status(1) is Status.CHARGING
            try:
                response = (await central.call(action, {"transactionId": meant}))["status"]
            except (CallFailed, TimeoutError) as error:
                response = type(error).__name__
            assert response == expected
            await asyncio.sleep(60)
        assert (station.status(1) is Status.CHARGING) == (quirk is Quirk.REJECTS_STOP)
        assert station.charges[0].stop_requests == 3

    play(story, model(quirk), dialect)


def test_a_reservation_is_rejected():
    async def story(station, central):
        wanted = {"connectorId": 1, "expiryDate": "2030-01-01T00:00:00Z", "idTag": "A", "reservationId": 1}
        assert await central.call("ReserveNow", wanted) == {"status": "Rejected"}
        assert station.status(1) is Status.AVAILABLE

    play(story, model(Quirk.REJECTS_RESERVATION))


@BOTH
def test_a_reading_is_invalid_json_at_the_first_attempt(dialect):
    async def story(station, central):
        texts = arriving(central)
        await charge(station)
        assert sum('"sampledValue":[,' in text for text in texts) == 1
        assert [register_wh for *_, register_wh in reports(central)] == [50_000, 50_100, 50_200, 50_250]

    play(story, model(Quirk.BROKEN_JSON), dialect)


def test_the_manual_describes_every_quirk():
    table = (
        Path("docs/reference/simulated_station.md")
        .read_text(encoding="utf-8")
        .partition("| quirk |")[2]
        .partition("\n\n")[0]
    )
    assert [quirk for quirk in Quirk if f"`{quirk}`" not in table] == []
