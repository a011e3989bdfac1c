"""Files of charging sessions as operators and researchers publish them, and as people save them."""

import json
from datetime import datetime
from pathlib import Path

import pytest

from sim.city.recordings.session_file import read_session_file
from sim.fleet.fleet import Fleet
from sim.fleet.recorded_sessions import stations_of
from sim.scenario.schema import Replay
from tests.sim.fleet.examples import scenario
from tests.sim.fleet.session_files import read, refusal, warnings

ACN_JSON = {
    "_meta": {"site": "north", "min_kWh": None},
    "_items": [
        {
            "connectionTime": "Mon, 02 Mar 2026 11:00:00 GMT",
            "disconnectTime": "Mon, 02 Mar 2026 15:00:00 GMT",
            "kWhDelivered": 8.5,
            "stationID": "ST-1",
            "timezone": "America/Los_Angeles",
            "userInputs": [{"kWhRequested": 20}],
        }
    ],
}
CHARGEPOINT = (
    "Station Name,Org Name,Start Date,Start Time Zone,End Date,End Time Zone,Total Duration (hh:mm:ss),Energy (kWh),Plug Type,"
    "Port Number\n"
    "TOWN / HALL #1,Town,3/2/2026 8:00,PST,3/2/2026 12:00,PST,4:00:10,8.5,J1772,2\n"
)
ELAADNL = (
    "TransactionId;ChargePoint;Connector;UTCTransactionStart;UTCTransactionStop;StartCard;ConnectedTime;TotalEnergy;MaxPower\n"
    "7;ST-1;1;2026-03-02 11:00:00;2026-03-02 15:00:00;abc;4,0;8,5;3,7\n"
)
DFT = (
    "ChargingEvent,CPID,StartDate,StartTime,EndDate,EndTime,Energy,PluginDuration\n"
    "7,ST-1,02/03/2026,11:00:00,02/03/2026,15:00:00,8.5,4\n"
)
DUNDEE = (
    "_id,CP ID,Connector,Start Date,Start Time,End Date,End Time,Total kWh,Site\n"
    "1,ST-1,2,2026-03-02T00:00:00,11:00,2026-03-02T00:00:00,15:00,8.5,Quay\n"
)
OTHER = "Laadpaal;Van;Tot;Geladen\nST-1;2-3-2026 12:00;2-3-2026 16:00;8,5\nST-2;14-3-2026 12:00;14-3-2026 16:00;8,5\n"
OTHER_COLUMNS = {"arrival": "van", "departure": "tot", "energy_kwh": "geladen", "station": "laadpaal"}
USUAL = "station,start time,duration (min),energy (Wh)\nST-1,2026-03-02T11:00Z,240,8500\n"


@pytest.mark.parametrize(
    ("content", "more", "station", "connector", "start"),
    [
        (json.dumps(ACN_JSON), {}, "ST-1", "", "2026-03-02T11:00Z"),
        (json.dumps(ACN_JSON), {"format": "acn"}, "ST-1", "", "2026-03-02T11:00Z"),
        (CHARGEPOINT, {}, "TOWN / HALL #1", "2", "2026-03-02T08:00-08:00"),
        (CHARGEPOINT.replace("PST", ""), {"time_zone": "America/Denver"}, "TOWN / HALL #1", "2", "2026-03-02T08:00-07:00"),
        (ELAADNL, {}, "ST-1", "1", "2026-03-02T11:00Z"),
        (DFT, {}, "ST-1", "", "2026-03-02T11:00Z"),
        (DUNDEE, {}, "ST-1", "2", "2026-03-02T11:00Z"),
        (USUAL, {}, "ST-1", "", "2026-03-02T11:00Z"),
        (USUAL.replace("ST-1", "12.0").replace(",", ";").replace("8500", "8,5 kWh"), {}, "12", "", "2026-03-02T11:00Z"),
        (OTHER, {"columns": OTHER_COLUMNS, "time_zone": "Europe/Amsterdam"}, "ST-1", "", "2026-03-02T11:00Z"),
    ],
)  # fmt: skip
def test_formats_are_recognised_by_their_columns(
    tmp_path: Path, content: str, more: dict[str, object], station: str, connector: str, start: str
) -> None:
    session = read(tmp_path, content, **more)[0]
    arrival = datetime.fromisoformat(start)
    assert (session.station, session.connector, session.energy_wh) == (station, connector, 8_500)
    assert (session.arrival, (session.departure - session.arrival).total_seconds()) == (arrival, 4 * 3_600)


def test_times_are_given_in_the_zone_of_the_place(tmp_path: Path) -> None:
    """ACN-Data writes them in UTC, and names the zone beside them."""
    (session,) = read(tmp_path, json.dumps(ACN_JSON))
    assert session.arrival.isoformat() == "2026-03-02T03:00:00-08:00"
    (session,) = read(tmp_path, USUAL, time_zone="America/Bahia")
    assert session.arrival.isoformat() == "2026-03-02T08:00:00-03:00"


def test_columns_may_be_given_in_part_and_hold_date_and_time_apart(tmp_path: Path) -> None:
    content = "station,day,hour,departure,counter\nST-1,2026-03-02,08:00,2026-03-02 12:00,8500\n"
    columns = {"arrival": ["day", "hour"], "energy_wh": "counter"}
    (session,) = read(tmp_path, content, columns=columns, time_zone="America/Bahia")
    assert (session.arrival.isoformat(), session.energy_wh) == ("2026-03-02T08:00:00-03:00", 8_500)


@pytest.mark.parametrize(
    ("content", "more", "message"),
    [
        (USUAL.replace("11:00Z", "11:00"), {}, "sessions.csv:2:2: start time: expected a time zone, found '2026-03-02T11:00'; set fleet.replay.time_zone"),
        (OTHER[:83].replace("14-", "2-"), {"columns": OTHER_COLUMNS, "time_zone": "UTC"}, "sessions.csv:2:2: Van: '2-3-2026 12:00' may begin with the day or the month; write the date as YYYY-MM-DD, or set fleet.replay.date_order"),
        (USUAL.replace("(min)", ""), {}, "sessions.csv:1:3: duration: '240' has no unit; name the column duration_min"),
        (USUAL.replace("(Wh)", "(kWh)"), {}, "sessions.csv:2:4: energy (kWh): expected kWh, found 8500, which is too much for 4.0 h; if these are Wh"),
        (USUAL.replace("8500", "8.5"), {}, "sessions.csv:1:4: energy (Wh): expected Wh, found 8.5 at most; if these are kWh"),
        (USUAL.replace("station", "where"), {}, "sessions.csv:1:1: station: no column was recognised for station; found where, start time"),
        (USUAL, {"columns": {"energy_kwh": "enery"}}, "sessions.csv:1:1: (document): fleet.replay.columns.energy_kwh: there is no column 'enery'"),
        (json.dumps(ACN_JSON).replace("8.5", "null"), {}, "sessions.csv:1:177: _items[0].kWhDelivered: expected kWh, found nothing"),
        (json.dumps(ACN_JSON)[:-2], {}, "sessions.csv:1:"),
        ('{"points": []}', {}, "sessions.csv:1:1: (document): expected a list of objects, or a mapping with one"),
    ],
)  # fmt: skip
def test_what_is_ambiguous_or_wrong_is_named(
    tmp_path: Path, content: str, more: dict[str, object], message: str
) -> None:
    assert refusal(tmp_path, content, **more).startswith(message)


def test_a_spreadsheets_duration_is_read_after_the_advice(tmp_path: Path) -> None:
    content = USUAL.replace("240", "0.125")
    assert refusal(tmp_path, content.replace(" (min)", "")).endswith("need duration_days")
    assert read(tmp_path, content.replace(" (min)", "_days")) == read(tmp_path, USUAL.replace("240", "180"))


def test_the_order_of_day_and_month_can_be_given(tmp_path: Path) -> None:
    content = USUAL.replace("2026-03-02T11:00Z", "3/2/2026 11:00 UTC")
    assert [read(tmp_path, content, date_order=order)[0].arrival.month for order in ("dmy", "mdy")] == [2, 3]


def test_rows_outside_of_the_period_need_not_be_valid(tmp_path: Path) -> None:
    content = USUAL + "ST-2,2026-05-09T11:00Z,,\n"
    assert [row.station for row in read(tmp_path, content, to="2026-03-03T00:00:00Z")] == ["ST-1"]
    expected = "expected a duration such as 1:30:00: expected a number, found ''; fleet.replay.invalid_rows: skip"
    assert f"sessions.csv:3:3: duration (min): {expected}" in refusal(tmp_path, content)
    assert [row.station for row in read(tmp_path, content, invalid_rows="skip")] == ["ST-1"]
    file = read_session_file(Replay(path=str(tmp_path / "sessions.csv")))
    assert (len(file.sessions), file.invalid, [problem.line for problem in file.problems]) == (1, 1, [3])


def test_rows_that_repeat_a_session_are_left_out(tmp_path: Path) -> None:
    """Cities join overlapping exports, in which the same session may be written in another way."""
    again = "ST-1,2026-03-02 11:00 UTC,4:00:00,8500.0\n"
    total = ",,,17000\n"
    assert len(read(tmp_path, USUAL + again + total)) == 1
    file = read_session_file(Replay(path=str(tmp_path / "sessions.csv")))
    assert (len(file.sessions), file.repeated, file.others, file.invalid) == (1, 1, 1, 0)
    numbered = "id," + USUAL.replace("\nST", "\n1,ST") + "2," + again
    assert len(read(tmp_path, numbered)) == 2


@pytest.mark.parametrize(
    "header",
    ["Ladesäule;Beginn;Ende;Energie", "Estação;Início;Fim;Energia (kWh)", "Ladepunkt;Start;Dauer (Minuten);Verbrauch"],
)
def test_german_and_portuguese_columns_are_recognised(tmp_path: Path, header: str) -> None:
    end = "240" if "Dauer" in header else "2.3.2026 16:00"
    [session] = read(tmp_path, f"{header}\nST-1;2.3.2026 12:00;{end};8,5\n", time_zone="Europe/Berlin")
    assert (session.station, session.energy_wh) == ("ST-1", 8_500)
    assert (session.departure - session.arrival).total_seconds() == 4 * 3_600


def test_a_row_with_totals_is_ignored(tmp_path: Path) -> None:
    """Its label mostly is in the first column, such as the station's."""
    rows = (
        "station,start,end,duration,kwh\nTotal Energies 1,2026-03-02T11:00Z,2026-03-02T12:00Z,1:00,8\nTotal:,,,1:00,8\n"
    )
    assert [row.station for row in read(tmp_path, rows)] == ["Total Energies 1"]


def test_a_session_with_more_power_than_cars_take_gets_a_warning(tmp_path: Path) -> None:
    """12.3 kWh in 1.5 minutes; probably those are hours."""
    content = "station,start,duration_min,kwh\na,2026-03-02T11:00Z,1.5,12.3\na,2026-03-02T12:00Z,90,12.3\n"
    assert len(read(tmp_path, content)) == 2
    [warning] = warnings(tmp_path)
    assert warning == "more than 400 kW on average; check the units of energy and duration (line 2)"
    path = str(tmp_path / "sessions.csv")
    time = {"start": "2026-03-02T00:00:00Z", "duration_s": 86_400}
    fleet = Fleet(scenario(time=time, network={"nodes": 1}, fleet={"replay": {"path": path}}))
    assert f"{path}: {warning}" in fleet.city.warnings, "runs and 'recarga validate' print these"


def test_a_time_that_occurs_twice_gets_a_warning(tmp_path: Path) -> None:
    """In Berlin, 2:30 on 25 October. An offset says which one it is."""
    content = (
        "station,start,end,kwh\na,2026-10-25 02:30,2026-10-25 05:00,5\nb,2026-10-25T02:30+01:00,2026-10-25 05:00,5\n"
    )
    sessions = read(tmp_path, content, time_zone="Europe/Berlin")
    assert [(row.departure - row.arrival).total_seconds() / 60 for row in sessions] == [210, 150]
    [warning] = warnings(tmp_path, time_zone="Europe/Berlin")
    assert warning.startswith("a local time that occurs twice")
    assert warning.endswith("(line 2)")


def test_a_stay_over_the_end_of_summer_time_has_its_real_length(tmp_path: Path) -> None:
    """The clocks of New York show 1:10 twice on the first of November."""
    content = (
        "station,arrival,departure,kwh\na,2026-11-01 00:30,2026-11-01 03:00,5\nb,2026-11-01 01:50,2026-11-01 01:10,5\n"
    )
    stays = [row.departure - row.arrival for row in read(tmp_path, content, time_zone="America/New_York")]
    assert [stay.total_seconds() / 60 for stay in stays] == [210, 20]


def test_sessions_that_overlap_at_a_station_get_a_point_each(tmp_path: Path) -> None:
    """Many exports name the station only. Files of points may do so, too."""
    content = USUAL + "ST-1,2026-03-02T12:00Z,60,5000\nST-1,2026-03-02T13:30Z,60,5000\nST-1,2026-03-02T16:00Z,60,5000\n"
    assert stations_of(read(tmp_path, content)) == ["ST-1", "ST-1 2"]
    network = {"nodes": 1}
    replay = {"path": str(tmp_path / "sessions.csv")}
    time = {"start": "2026-03-02T00:00:00Z", "duration_s": 86_400}
    fleet = Fleet(scenario(time=time, network=network, fleet={"replay": replay}))
    assert sorted(fleet.city.by_id) == ["server1.st-1", "server1.st-1-2"]


@pytest.mark.parametrize(
    "header",
    [
        "Station ID,Session start date,Session start time,Session end date,Session end time,Energy consumed [kWh]",
        "stationid,arrivaldate,arrivaltime,departuredate,departuretime,energykwh",
        "Borne,Date de début,Heure de début,Date de fin,Heure de fin,Énergie délivrée (kWh)",
    ],
)
def test_usual_names_are_recognised_by_their_words(tmp_path: Path, header: str) -> None:
    """Also without spaces between them. A column of dates doesn't hide the times beside it."""
    (session,) = read(tmp_path, f"{header}\nST-1,2026-03-02,11:00,2026-03-03,15:00,8.5\n", time_zone="UTC")
    assert session.arrival == datetime.fromisoformat("2026-03-02T11:00Z")
    assert session.departure == datetime.fromisoformat("2026-03-03T15:00Z")
    assert (session.station, session.energy_wh) == ("ST-1", 8_500)
