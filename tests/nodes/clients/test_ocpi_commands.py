"""``recarga partner connect`` and ``recarga location``, against a real node and a party on loopback."""

import base64
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from nodes.clients.commands.partners import _month_before
from sim.worlds.process import free_port
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.outside_party import outside_party
from tests.nodes.clients.processes import NodeProcess
from tests.nodes.web.network import ask, done, point
from tests.support.waiting import wait_until

pytestmark = pytest.mark.system

ADDRESS = ("--address", "Wilgenkade 3", "--city", "Utrecht", "--country", "nld")
SLUGS = ("a", "b", "c", "nl-rec-1", "nl-rec-2", "77", "x1", "x2", "x3")


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[NodeProcess]:
    folder = tmp_path_factory.mktemp("ocpi")
    points = [point(slug, slug, time_zone="Europe/Amsterdam") for slug in SLUGS] + [point("no-zone", "No zone")]
    (folder / "points.json").write_text(json.dumps({"points": points}))
    process = NodeProcess(folder, "server1", free_port(), "--points", str(folder / "points.json"))
    process.start()
    CommandRunner([process]).run("company", "server1", "--party", "NL-REC")
    CommandRunner([process], "location").run("set", "quay", "--point", "server1.a", *ADDRESS)
    yield process
    process.kill()


@pytest.fixture
def partner(node: NodeProcess, monkeypatch: pytest.MonkeyPatch) -> CommandRunner:
    monkeypatch.delenv("RECARGA_PARTY_TOKEN", raising=False)
    return CommandRunner([node], "partner")


@pytest.fixture
def location(node: NodeProcess) -> CommandRunner:
    return CommandRunner([node], "location")


def test_the_company_keeps_its_party_when_it_gets_a_name(node: NodeProcess) -> None:
    assert CommandRunner([node]).run("company", "server1", "Kestrel").stdout == "Kestrel (NL-REC)\n"


def test_a_hubs_providers_are_removed_only_on_request(partner: CommandRunner) -> None:
    partner.run("connect", "hub", "--origin", "http://127.0.0.1:1", "--hub-client", "DE-NOR")
    assert "--hub-client ''" in partner.run("hub", "hub", code=2).stderr
    assert partner.one("show", "hub")["ocpi"]["hub_clients"] == ["DE-NOR"]
    assert not partner.one("hub", "hub", "--hub-client", "")["ocpi"].get("hub_clients")
    partner.run("end", "hub")


def test_a_node_without_keys_calls_no_party_on_another_machine(partner: CommandRunner, monkeypatch) -> None:
    """A backup is tried without the node's keys, and must not send its old data to the real parties."""
    monkeypatch.setenv("RECARGA_PARTY_TOKEN", "token-a")
    far = "https://party.invalid"
    refusal = partner.run("connect", "far", "--origin", far, "--versions-url", f"{far}/versions", code=2)
    assert "start the node with --auth-keys" in " ".join(refusal.stderr.split())


def test_an_invitation_prints_a_token_that_opens_the_versions(partner: CommandRunner) -> None:
    output = partner.run("connect", "east", "--origin", "http://127.0.0.1:1", "--no-drivers").stdout
    url, token = (line.rpartition(" ")[2] for line in output.splitlines()[1:])
    assert ask(url, Authorization=f"Token {token}").json["status_code"] == 1000
    assert "invited, not yet registered" in partner.run("list").stdout
    partner.run("connect", "east", "--origin", "http://127.0.0.1:2")  # which keeps --no-drivers
    assert not partner.one("show", "east")["own"]["accept_drivers"]
    assert "sem registro" in partner.run("end", "east", "--language", "pt").stdout


def test_a_refused_cdr_is_shown_with_its_reason_and_sent_again(
    node: NodeProcess, partner: CommandRunner, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("RECARGA_PARTY_TOKEN", "token-a")
    with outside_party() as party:
        way = ("--origin", party.origin, "--versions-url", f"{party.origin}/versions")
        assert "north is connected" in partner.run("connect", "north", *way).stdout
        assert "With --replace" in partner.run("connect", "north", *way, code=2).stderr
        party.refuses = True
        party.charge(node.url, "server1.a")
        wait_until(lambda: partner.one("show", "north")["ocpi"]["refused_cdrs"])
        shown = partner.run("show", "north").stdout
        assert "connected; OCPI 2.2.1; EMSP DE-NOR; unconfirmed CDRs: 0; refused CDRs: 1" in shown
        assert "no such contract" in shown and "\x1b" not in shown

        party.refuses = False
        partner.run("resend", "north")
        wait_until(lambda: "refused" not in partner.run("show", "north").stdout)
        first, second = party.bodies("cdrs")
        assert first["id"] == second["id"]
        assert "ended by you" in partner.run("end", "north").stdout


def test_an_access_point_gets_locations_with_the_token_of_a_file(partner: CommandRunner, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("of-the-atlas\n")
    with outside_party() as party:
        way = ("--origin", party.origin, "--locations-url", f"{party.origin}/locations", "--ocpi-version", "2.3.0")
        assert "RECARGA_PARTY_TOKEN" in partner.run("connect", "atlas", *way, code=2).stderr
        assert "No such file" in partner.run("connect", "atlas", *way, "--party-token-file=/none", code=2).stderr
        output = partner.run("connect", "atlas", *way, f"--party-token-file={tmp_path}/token").output
        assert "of-the-atlas" not in output
        wait_until(lambda: party.bodies("locations"))
        assert party.received[0][1] == f"Token {base64.b64encode(b'of-the-atlas').decode()}"
        assert "OCPI 2.3.0" in partner.run("end", "atlas").stdout


def test_a_party_that_only_pulls_gets_a_token(node: NodeProcess, partner: CommandRunner) -> None:
    way = ("--origin", "http://127.0.0.1:1", "--pull-only")
    assert "choose one way" in partner.run("connect", "map", *way, "--versions-url=http://127.0.0.1:1", code=2).stderr
    token = partner.one("connect", "map", *way)["token"]
    assert ask(f"{node.url}/ocpi/2.2.1/locations", Authorization=f"Token {token}").json["data"][0]["id"] == "quay"


def test_the_month_before_january_is_in_the_year_before() -> None:
    assert [_month_before(month) for month in ("2027-01", "2026-10")] == ["2026-12", "2026-09"]


def test_setting_a_location_keeps_what_is_not_named(node: NodeProcess, location: CommandRunner) -> None:
    assert "address" in location.run("set", "a/b", "--point", "server1.b", code=2).stderr
    first = location.one("set", "a/b", "--point", "server1.b", *ADDRESS, "--name", "Kade", "--postal-code", "3511 AB")
    evse = first["definition"]["evses"][0] | {"floor_level": "-1"}
    done(f"{node.url}/v1/locations/a%2Fb", "PUT", first["definition"] | {"evses": [evse], "facilities": ["CAFE"]})
    changed = location.one("set", "A/B", "--point", "server1.c", "--point", "server1.b", "--name", "")["definition"]
    assert (changed["postal_code"], changed["facilities"], changed["evses"][0]) == ("3511 AB", ["CAFE"], evse)
    assert "name" not in changed
    assert "server1.b server1.c" in location.run("list").stdout


def evse_of(uid: object, **more: Any) -> dict[str, Any]:
    connector = {"id": 1, "standard": "IEC_62196_T2", "format": "SOCKET", "power_type": "AC_3_PHASE"}
    connector |= {"voltage": "230", "max_amperage": 16.0, "max_electric_power": 0, "tariff_ids": None}
    return {"uid": uid, "status": "AVAILABLE", "connectors": [connector], **more}


def location_of(location_id: object, *evses: object, **more: Any) -> dict[str, Any]:
    return {"id": location_id, "address": "Dam 1", "city": "Amsterdam", "country": "NLD", "evses": evses, **more}


def written(folder: Path, data: object) -> str:
    (folder / "locations.json").write_text(json.dumps(data, indent=1))
    return str(folder / "locations.json")


def test_an_import_keeps_the_ids_and_repairs_what_real_files_have(location: CommandRunner, tmp_path: Path) -> None:
    dam = location_of(
        4711,
        evse_of("NL*REC_1", evse_id="NL*REC*E1", physical_reference="", parking_restrictions=[]),
        evse_of(77, evse_id="DE*LONG*E77", coordinates=None),
        evse_of("NL*REC_2", status="REMOVED"),
        evse_of("socket"),
        coordinates={"latitude": "52.37", "longitude": 4.893123456},
        directions=[{"language": "NL", "text": "Links,\r\ndan rechts "}],
        owner={"name": None},
        publish=False,
        **{f"own_{number}": number for number in range(30)},
    )
    file = written(tmp_path, {"data": [dam]})
    before = location.lines("list")
    checked = location.run("import", file, "--dry-run")
    assert checked.stdout == "would be published: locations: 1, points: 2\n"
    for told in (
        "own_29",
        "status",
        "evses[1].evse_id: left out",
        "evses[3]: left out: there is no point server1.socket",
    ):
        assert told in checked.stderr
    assert location.lines("list") == before

    for _ in range(2):
        assert location.one("import", file)["points"] == 2
    published = location.lines("list")[-1]["published"]
    assert (published["id"], published["publish"]) == ("4711", False)
    assert published["coordinates"] == {"latitude": "52.370000", "longitude": "4.893123"}
    assert published["directions"] == [{"language": "nl", "text": "Links, dan rechts"}]
    first, second = published["evses"]
    assert (first["uid"], first["evse_id"], first["parking_restrictions"]) == ("NL*REC_1", "NL*REC*E1", [])
    assert (second["uid"], second["evse_id"][:7]) == ("77", "NL*REC*")
    assert (first["connectors"][0]["id"], first["connectors"][0]["max_voltage"]) == ("1", 230)

    successor = location_of(4711, evse_of("NL*REC_2", evse_id="NL*REC*E1"))
    location.run("import", written(tmp_path, successor))
    statuses = [evse["status"] for evse in location.lines("list")[-1]["published"]["evses"]]
    assert statuses == ["REMOVED", "REMOVED", "AVAILABLE"]
    moved = written(tmp_path, location_of("elsewhere", evse_of(77)))
    assert "of 4711 has the uid 77 already" in location.run("import", moved, "--dry-run", code=2).stderr


def test_an_import_names_all_errors_with_their_places_and_writes_nothing(
    location: CommandRunner, tmp_path: Path
) -> None:
    locations = [
        location_of("good", evse_of("x1", evse_id="NL*REC*EX")),
        location_of("GOOD", evse_of("x2")),
        location_of("two", evse_of("x2", evse_id="NLRECEX"), evse_of("X2"), country="NL", publish="no"),
        location_of("three", evse_of("a"), evse_of(None), evse_of("x3", capabilities=["TOASTER"]), "x"),
        location_of("four", evse_of("no-zone")),
        location_of(None),
    ]
    before = location.lines("list")
    errors = location.run("import", written(tmp_path, locations), code=2).stderr
    for told in (
        "[1].id: an earlier Location has this id",
        "[2].evses[0]: the EVSE x1 of GOOD has the evse_id NLRECEX already",
        "[2].evses[1]: an earlier EVSE is the point server1.x2 too",
        "[2].country: expected",
        "[2].publish: expected true or false",
        "of QUAY has the point server1.a already",
        "[3].evses[1].uid: required",
        "[3].evses[2].capabilities[0]: expected",
        "[3].evses[3]: expected a mapping",
        "[4].time_zone: required",
        "[5].id: expected an id",
        "nothing was imported",
    ):
        assert told in errors
    assert location.lines("list") == before


@pytest.mark.parametrize("data", [[], 5, {"data": None}, {"points": []}, location_of("other", evse_of("unknown"))])
def test_a_file_without_points_of_the_node_is_an_error(location: CommandRunner, tmp_path: Path, data: object) -> None:
    assert "nothing was imported" in location.run("import", written(tmp_path, data), code=2).stderr


def test_the_commands_reach_another_node_of_the_company(nodes: tuple[NodeProcess, NodeProcess], tmp_path: Path) -> None:
    first = nodes[:1]
    CommandRunner(first).run("company", "server2", "--party", "NL-TWO")
    location = CommandRunner(first, "location")
    location.run("import", written(tmp_path, location_of("a/b", evse_of("A"), time_zone="UTC")), "--server=server2")
    assert location.one("set", "a/b", "--city=Delft", "--server=server2")["published"]["party_id"] == "TWO"
    assert "no point is published" in location.run("list").stdout
    partner = CommandRunner(first, "partner")
    invitation = partner.one("connect", "east", "--origin=http://127.0.0.1:1", "--server=server2")
    assert invitation["versions_url"] == f"{nodes[1].url}/ocpi/versions"
    partner.run("resend", "east", "--server=server2")
    assert "invited" in partner.run("show", "east", "--server=server2").stdout
