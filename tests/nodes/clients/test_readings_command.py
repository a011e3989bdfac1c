"""``recarga client readings`` and ``recarga station accept --meter-key``, run against real nodes."""

import pytest
from websockets.sync.client import connect

from tests.nodes.charging_station import call
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess
from tests.nodes.features.stations.signed_records import BOTH, KEY, OTHER_KEY
from tests.nodes.features.stations.stations import ago
from tests.nodes.web.network import ask

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_readings_and_verdicts_are_printed_through_another_node(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    client = CommandRunner(nodes[:1])
    station = CommandRunner(nodes[:1], "station")
    station.run("accept", "CP1", "--connector", "1=server2.a")
    ask(f"{nodes[1].url}/v1/cards/ANA1", "PUT", {"driver_id": "ana"})
    samples = [{"value": "4000"}, {"value": "7.4", "measurand": "Power.Active.Import", "unit": "kW"}]
    data = [{"timestamp": ago(minutes=9), "sampledValue": [*samples, {"value": BOTH, "format": "SignedData"}]}]
    with connect(f"{nodes[1].url.replace('http', 'ws')}/ocpp/CP1", subprotocols=["ocpp1.6"]) as connection:
        started = call(
            connection, "StartTransaction", connectorId=1, idTag="ANA1", meterStart=1_000, timestamp=ago(hours=1)
        )
        stop = {"meterStop": 5_500, "timestamp": ago(minutes=1), "transactionData": data}
        call(connection, "StopTransaction", transactionId=started["transactionId"], **stop)
    session_id = client.one("sessions", "--past")["id"]
    assert [each["energy_wh"] for each in client.one("readings", session_id)["readings"]] == [0, 3_000, 4_500]
    assert "has not set its public key" in client.run("readings", session_id).stdout
    assert "whole public key" in station.run("accept", "CP1", "--meter-key", KEY[:-2], code=2).stderr
    station.run("accept", "CP1", "--meter-key", OTHER_KEY)
    assert "assinatura é inválida" in client.run("readings", session_id, "--language", "pt").stdout
    station.run("accept", "CP1", "--meter-key", KEY)
    printed = client.run("readings", session_id).stdout
    for part in ("7.4 kW", "signatures are valid", "signed 4.00 kWh, but the session has 4.50 kWh", KEY):
        assert part in printed
    bills = CommandRunner(nodes[:1], "bills")
    receipt = bills.run("show", session_id).stdout
    assert "has signed 4.000 kWh, but 4.500 kWh are billed" in receipt and "verified" not in receipt
    bills.run("correct", bills.one("show", session_id)["id"], "--kwh", "4", "--reason", "As signed")
    assert "Signed meter values: verified" in bills.run("show", session_id).stdout
    assert station.one("accept", "CP1", "--meter-key", "")["meter_keys"] == []
    client.driver = "bia"
    client.run("readings", session_id, code=5)
