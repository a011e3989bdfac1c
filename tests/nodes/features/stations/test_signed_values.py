"""Signed meter values: kept as they came, verified with real signatures, and shown to their driver only."""

import asyncio
import sys
from base64 import b64decode, b64encode
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import orjson
import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from ocpp.v16 import call as call16
from pyocmf import OcmfContainer

from nodes.domain.session import Session, SessionStatus
from nodes.domain.stations.ocmf import SignedValue, key_in_hex
from nodes.features.stations.ocpp.meter_values import register_of
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text
from nodes.features.stations.transactions.signatures import checked, transparency_xml
from nodes.store.queries import find_readings, find_session, find_signed_values
from sim.city.charger.energy import Vehicle
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from tests.nodes.attacks.network import network
from tests.nodes.features.stations.signed_records import BOTH, DER, KEY, KEY_FORMAT, METER, OTHER_KEY, record
from tests.nodes.features.stations.stations import ago, connected, site
from tests.nodes.features.stations.virtual_site import VirtualSite, charging, play
from tests.sim.city.charger.central import End

SESSION = Session(
    id="server1.a.s1-1",
    point_id="server1.a",
    reservation_id="server1.a.r1-1",
    driver_id="ana",
    status=SessionStatus.COMPLETED,
    started_ms=0,
    energy_wh=4_000,
    price_per_kwh_minor=1,
    currency="EUR",
    max_power_w=1,
    epoch=1,
    seq=1,
)


BEGIN = record(("B", "1.000"))
END = record(("E", "5.000"))


def in_base64(text: str) -> str:
    return b64encode(text.encode()).decode()


def check(*data: str, keys: tuple[str, ...] = (KEY,), session: Session = SESSION) -> Any:
    return checked(session, [SignedValue(number, None, each) for number, each in enumerate(data)], keys)


@pytest.mark.parametrize("records", [(BEGIN, END), (BOTH,), (BEGIN, BOTH)], ids=["two", "one", "begin-twice"])
@pytest.mark.parametrize(
    "encode",
    [
        str,
        lambda text: text.encode().hex().upper(),
        in_base64,
        lambda text: orjson.dumps({"signedMeterData": in_base64(text), "encodingMethod": "OCMF"}).decode(),
    ],
    ids=["plain", "hex", "base64", "json"],
)
def test_records_are_verified_in_every_encoding(records: tuple[str, ...], encode: Callable[[str], str]) -> None:
    sent = [encode(each) for each in records]
    found = check(*sent, keys=(OTHER_KEY, KEY))
    assert (found["verdict"], found["signed_wh"], found["energy_matches"]) == ("verified", 4_000, True)
    assert [(each["data"], each["ocmf"], each["public_key"]) for each in found["values"]] == [
        (data, plain, KEY) for data, plain in zip(sent, records, strict=True)
    ]
    assert register_of([{"value": sent[-1], "format": "SignedData"}]) == 5_000


def test_a_changed_value_is_found() -> None:
    found = check(BEGIN, END.replace("5.000", "6.000"), session=replace(SESSION, energy_wh=5_000))
    assert [each["verdict"] for each in found["values"]] == ["verified", "failed"]
    assert (found["verdict"], found["signed_wh"], found["energy_matches"]) == ("failed", None, None)


@pytest.mark.parametrize(("billed_wh", "matches"), [(4_010, True), (4_011, False), (3_989, False)])
def test_the_signed_energy_is_compared_with_the_billed(billed_wh: int, matches: bool) -> None:
    assert check(BOTH, session=replace(SESSION, energy_wh=billed_wh))["energy_matches"] is matches


def test_the_operators_key_goes_before_that_of_the_station() -> None:
    def outcome(value: SignedValue, *keys: str) -> tuple[str, str | None]:
        (found,) = checked(SESSION, [value], keys)["values"]
        return found["verdict"], found["key_source"]

    with_key = SignedValue(0, None, BOTH, in_base64(f"oca:base16:asn1:{KEY}"))
    assert outcome(SignedValue(0, None, BOTH)) == ("no-key", None)
    assert outcome(with_key) == outcome(SignedValue(0, None, f"{BOTH}|{KEY}")) == ("verified", "station")
    assert outcome(with_key, OTHER_KEY) == ("failed", "operator")
    assert outcome(replace(with_key, operator_keys=KEY), OTHER_KEY) == ("verified", "operator")  # a new meter since


@pytest.mark.parametrize("data", ["AP;0;3;ALCV3ABB;", "{", "OCMF|", "OCMF|[]|{}", 'OCMF|{"RD": [1]}|{}', "ff00", "é"])
def test_what_is_unreadable_is_kept_and_not_checked(data: str) -> None:
    found = check(data)
    assert (found["verdict"], found["signed_wh"], found["values"][0]["data"]) == ("not-checked", None, data)


def test_without_the_extra_the_verdict_says_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "pyocmf", None)
    (value,) = check(BOTH)["values"]
    assert value["verdict"] == "not-checked"
    assert value["detail"] == "the node needs its extra 'ocmf' for that", "drivers read it, so it has no path"


def test_keys_are_read_as_people_copy_them() -> None:
    pem = METER.public_key().public_bytes(serialization.Encoding.PEM, KEY_FORMAT).decode()
    forms = (KEY.upper(), DER.hex(" ", 2), DER.hex(":"), b64encode(DER).decode(), pem, in_base64(KEY))
    assert {key_in_hex(each) for each in forms} == {KEY}
    assert {key_in_hex(each) for each in ("", KEY[:-2], KEY[1:], "chave", "é")} == {None}


@pytest.mark.filterwarnings("ignore::pyocmf.SpecWarning")
@pytest.mark.parametrize(("records", "contexts"), [((BEGIN, END), "Begin End"), ((BOTH,), ""), ((BEGIN, BOTH), "")])
def test_the_file_for_the_transparenzsoftware_verifies(tmp_path: Path, records: tuple[str, ...], contexts: str) -> None:
    path = tmp_path / "values.xml"
    path.write_bytes(transparency_xml(check(*map(in_base64, records))["values"]))
    container = OcmfContainer.from_xml(path)
    assert [each.verify_signature() for each in container] == [True] * len(records)
    assert [each.context for each in container if each.context] == [f"Transaction.{each}" for each in contexts.split()]


@pytest.mark.parametrize("dialect", [Dialect16, Dialect201])
def test_the_simulated_station_signs_what_is_billed(tmp_path: Path, dialect: Any) -> None:
    async def story(place: VirtualSite) -> None:
        station = Station(Model(), place.clock, dialect)
        to_station = End()
        to_node = End()
        station.configuration["SampledDataSignReadings"] = "true"
        to_node.other = place.node.stations.connect("CP1", dialect.version, to_station)
        to_station.other = station.connect(to_node)
        await station.until(lambda: station.uplink.is_online)
        station.plug_in(1, Vehicle())
        await station.present_card(1, "ANA1")
        await asyncio.sleep(200)
        session_id = (await place.point())["session_id"]
        station.unplug(1)
        await asyncio.sleep(5)
        station.close()
        store = place.node.store
        session = await store.read(find_session, session_id)
        values = await store.read(find_signed_values, session_id)
        assert session is not None and session.energy_wh > 500
        found = checked(session, values, ())
        assert [(each["context"], each["verdict"], each["key_source"]) for each in found["values"]] == [
            ("Transaction.Begin", "verified", "station"),
            ("Transaction.End", "verified", "station"),
        ]
        assert found["signed_wh"] == session.energy_wh
        assert [each.power_w for each in await store.read(find_readings, session_id) if each.soc] == [11_000] * 3
        path = tmp_path / "values.xml"
        path.write_bytes(transparency_xml(found["values"]))
        assert [each.is_compliant for each in OcmfContainer.from_xml(path).check_eichrecht()] == [True]

    play(tmp_path, story)


def test_a_signed_beginning_waits_for_the_card_across_a_restart(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(Version.V2_0_1)
        at = time_text(place.clock.now_ms())
        signed = {"signedMeterData": in_base64(BEGIN), "signingMethod": "", "encodingMethod": "OCMF", "publicKey": ""}
        value = {"timestamp": at, "sampledValue": [{"value": 1_000, "signedMeterValue": signed}]}
        event = {"timestamp": at, "transactionInfo": {"transactionId": "T"}}
        first = {"eventType": "Started", "triggerReason": "CablePluggedIn", "evse": {"id": 1}, "meterValue": [value]}
        await box.call("TransactionEvent", seqNo=0, **first, **event)
        await place.restart()
        box.connect()
        card = {"idToken": "ANA1", "type": "Central"}
        await box.call(
            "TransactionEvent", seqNo=1, eventType="Updated", triggerReason="Authorized", idToken=card, **event
        )
        (kept,) = await place.node.store.read(find_signed_values, (await place.point())["session_id"])
        assert b64decode(kept.data).decode() == BEGIN

    play(tmp_path, story)


def test_a_closed_session_gets_no_signed_value_of_a_later_charge(tmp_path: Path) -> None:
    """It names the next driver's card. One that follows the stop at once is the session's own."""

    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        await box.end(5_000)
        for data in (END, record(("B", "5.000"), card="BIA1")):
            value = {
                "timestamp": time_text(place.clock.now_ms()),
                "sampledValue": [{"value": data, "format": "SignedData"}],
            }
            await box.call("MeterValues", connectorId=1, transactionId=box.transaction, meterValue=[value])
            await asyncio.sleep(600)
        assert [each.data for each in await place.node.store.read(find_signed_values, session_id)] == [END]

    play(tmp_path, story)


async def test_an_operator_sets_the_key_after_the_charge(tmp_path: Path) -> None:
    async with site(tmp_path) as place:
        await place.accept()
        await place.ask("PUT", "/v1/cards/ANA1", driver_id="ana")
        async with connected(place.url) as station:
            started = await station.call(call16.StartTransaction(1, "ANA1", 1_000, ago(hours=1)))
            samples = [{"value": BOTH, "format": "SignedData"}, {"value": "15.5", "measurand": "Current.Import"}]
            data = [{"timestamp": (at := ago(minutes=1)), "sampled_value": samples}]
            await station.call(call16.StopTransaction(5_000, at, started.transaction_id, transaction_data=data))
        (session,) = await place.sessions("ana")
        path = f"/v1/sessions/{session['id']}"
        readings = (await place.ask("GET", f"{path}/readings"))["readings"]
        assert [(each["energy_wh"], each["current_a"]) for each in readings] == [(0, None), (4_000, 15.5)]
        assert (await place.ask("GET", f"{path}/signed-values"))["verdict"] == "no-key"
        refused = await place.ask("PUT", "/v1/stations/CP1", 422, meter_keys=[KEY[:-2]])
        assert refused["errors"][0]["field"].startswith("meter_keys")
        assert (await place.accept(meter_keys=[b64encode(DER).decode()]))["meter_keys"] == [KEY]
        found = await place.ask("GET", f"{path}/signed-values")
        assert (found["verdict"], found["energy_matches"], found["values"][0]["data"]) == ("verified", True, BOTH)
        signed = {"nature": "End", "plain_data": BOTH.split("|")[1], "signed_data": in_base64(BOTH)}
        wanted = {"encoding_method": "OCMF", "public_key": b64encode(DER).decode(), "signed_values": [signed]}
        assert (await place.ask("GET", "/v1/bills/server1.b1?format=ocpi"))["signed_data"] == wanted
        await place.ask("POST", "/v1/bills/server1.b1/corrections", 201, reason="Not hers", driver_id="bia")
        assert [each.get("signed_data") for each in await place.ask("GET", "/v1/bills?format=ocpi")] == [
            wanted,
            wanted,
            None,
        ]


async def test_only_the_driver_and_operators_read_them_at_any_node(tmp_path: Path) -> None:
    async with network(tmp_path, "server1", "server2") as net:
        started = await net.caller().send("POST", "/v1/points/server2.a/start", {}, Idempotency_Key="k")
        path = f"/v1/sessions/{started.body['id']}"
        for at in ("server1", "server2"):
            for part in ("readings", "signed-values"):
                callers = (
                    ("driver", "ana"),
                    ("operator", "root"),
                    ("driver", "bia"),
                    ("reader", "r"),
                    ("charger", "c"),
                )
                replies = [await net.caller(role, name, at=at).get(f"{path}/{part}") for role, name in callers]
                assert [each.status for each in replies] == [200, 200, 404, 403, 403]
            file = await net.caller(at=at).get(f"{path}/signed-values?format=xml")
            assert file.headers["Content-Disposition"] == f'attachment; filename="{started.body["id"]}.xml"'
            assert (file.headers["Content-Type"], file.body.splitlines()[-1]) == ("application/xml", "<values />")


@pytest.mark.parametrize(
    ("name", "curve"),
    [
        ("secp192r1", ec.SECP192R1()),
        ("secp256r1", ec.SECP256R1()),
        ("secp256k1", ec.SECP256K1()),
        ("secp384r1", ec.SECP384R1()),
        ("brainpool256r1", ec.BrainpoolP256R1()),
    ],
)
def test_a_bare_point_is_a_key_on_the_curve_that_the_record_names(name: str, curve: ec.EllipticCurve) -> None:
    meter = ec.derive_private_key(7, curve)
    payload = BOTH.split("|")[1]
    point = meter.public_key().public_bytes(serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
    (key,) = {key_in_hex(each) for each in (point.hex(), point[1:].hex().upper(), b64encode(point[1:]).decode())}
    signature = meter.sign(payload.encode(), ec.ECDSA(hashes.SHA256())).hex()
    (value,) = check(f'OCMF|{payload}|{{"SA": "ECDSA-{name}-SHA256", "SD": "{signature}"}}', keys=(key or "",))[
        "values"
    ]
    der = meter.public_key().public_bytes(serialization.Encoding.DER, KEY_FORMAT).hex()
    assert (value["verdict"], value["public_key"], key_in_hex(der)) == ("verified", der, der)
