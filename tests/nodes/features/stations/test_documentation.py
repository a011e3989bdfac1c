"""The examples, the tables of messages and their claims in the guide and the reference of OCPP."""

import asyncio
import json
import re
import shlex
import shutil
from dataclasses import is_dataclass
from pathlib import Path

import pytest
import websockets
from ocpp.v16 import call as call16
from ocpp.v201 import call as call201

from nodes.features.stations.ocpp.schemas import Version, is_known
from nodes.features.stations.ocpp.v16 import Dialect16
from nodes.features.stations.ocpp.v201 import Dialect201
from nodes.requests.principal import Role
from tests.nodes.auth.ring import Ring
from tests.nodes.features.stations.messages_201 import TOKEN, event
from tests.nodes.features.stations.stations import Station201, ago, connected, site, site_with_cards

ACTIONS = {name for calls in (call16, call201) for name, kind in vars(calls).items() if is_dataclass(kind)}
PAGE = Path(__file__).parents[4] / "docs/guides/connect_a_station.md"
REFERENCE = PAGE.parents[1] / "reference/ocpp.md"


@pytest.mark.parametrize("is_from_station", [True, False])
def test_every_message_is_in_one_row_under_its_version(is_from_station: bool) -> None:
    title = "from stations" if is_from_station else "to stations"
    _, _, table = REFERENCE.read_text("utf-8").partition(f"| {title}, both versions")
    rows = [line.split("|")[1:4] for line in table.partition("\n\n")[0].splitlines()[2:]]
    columns = [sorted(re.findall(r"`(\w+)`", " ".join(cells))) for cells in zip(*rows, strict=True)]
    of_stations = Dialect16.from_station | Dialect201.from_station | {"DataTransfer"}
    versions = {name: [is_known(version, name) for version in (Version.V1_6, Version.V2_0_1)] for name in ACTIONS}
    expected = ([True, True], [True, False], [False, True])
    for listed, known in zip(columns, expected, strict=True):
        assert listed == sorted(
            n for n, in_ in versions.items() if in_ == known and (n in of_stations) is is_from_station
        )


@pytest.mark.skipif(shutil.which("curl") is None, reason="curl is not installed")
async def test_the_curl_examples_work_as_they_are(tmp_path: Path) -> None:
    token = Ring(tmp_path / "keys.json").token(Role.OPERATOR, "otto")
    examples = re.findall(r"^curl .*", PAGE.read_text("utf-8").replace("\\\n", ""), re.MULTILINE)
    responses = []
    async with site(tmp_path, auth_keys=tmp_path / "keys.json") as place, connected(place.url) as station:
        assert (await station.boot()).status == "Pending"
        for example in examples:
            assert "http://server1:9000" in example
            words = shlex.split(example.replace("http://server1:9000", place.node.url).replace("$RECARGA_TOKEN", token))
            curl = await asyncio.create_subprocess_exec(*words, "-s", "--noproxy", "*", stdout=asyncio.subprocess.PIPE)
            responses.append(json.loads((await curl.communicate())[0]))
        assert (await station.may_charge("04A1B2C3"))["status"] == "Accepted"
    accepted, card, reset = responses
    assert (accepted["registration"], accepted["has_password"], card["driver_id"]) == ("ACCEPTED", True, "ana")
    assert (reset["status"], reset["response"]) == ("ANSWERED", {"status": "Accepted"})


@pytest.mark.parametrize(
    "samples",
    [
        [{"value": "230", "measurand": "Voltage"}, {"value": "1.5", "unit": "kWh"}],
        [{"value": "500", "phase": phase} for phase in ("L1", "L2", "L3")],
        [{"value": 'OCMF|{"RD": [{"RV": 1.5, "RU": "kWh"}]}|{"SD": "00"}', "format": "SignedData"}],
    ],
    ids=["kWh", "phases", "signed"],
)
async def test_the_register_is_read_in_each_documented_form(tmp_path: Path, samples: list[dict[str, str]]) -> None:
    async with site_with_cards(tmp_path) as place, connected(place.url) as station:
        begun = await station.call(call16.StartTransaction(1, "TAG1", 1_000, ago(minutes=9)))
        values = [{"timestamp": ago(minutes=1), "sampled_value": samples}]
        await station.call(call16.MeterValues(1, values, begun.transaction_id))
        assert (await place.sessions("ana"))[0]["energy_wh"] == 500


@pytest.mark.slow
async def test_a_station_of_2_1_charges_with_the_messages_of_2_0_1(tmp_path: Path) -> None:
    async with site_with_cards(tmp_path) as place:
        async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp2.1"]) as connection:
            station = Station201("CP1", connection)
            assert (await station.boot()).status == "Accepted"
            await station.call(event("Started", 0, 1, ago(minutes=9), id_token=TOKEN))
            await station.call(event("Ended", 1, 2, ago(minutes=1)))
            station.task.cancel()
        assert (await place.sessions("ana"))[0]["energy_wh"] == 1_000
