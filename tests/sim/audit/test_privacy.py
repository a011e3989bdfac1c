"""P12: what drivers, readers and the public feed received, searched for the others' data."""

import gzip
import shutil
from pathlib import Path

import orjson
import pytest

from nodes.domain.commands import ReportFault, Reserve, Stop
from nodes.ports import Message
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.audit import Verdict, audit
from sim.audit.p12_privacy import check_privacy
from sim.audit.reading.audit_input import AuditInput, read_audit_input
from sim.audit.verdicts import Findings, PromiseResult
from sim.errors import AuditError
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.worlds.virtual.received import ReceivedLog

_SMALL = [
    "time.duration_s=2400",
    "time.drain_s=60",
    "network.nodes=2",
    "fleet.vehicles=12",
    'network.stations={"per_node": 1, "connectors": 2, "pause_s": 1, "energy_wh": 1000, "reserve_share": 0}',
]


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run with trips, cards and apps."""
    folder = RunFolder(tmp_path_factory.mktemp("privacy") / "run")
    VirtualRun(load_scenario(Path("scenarios/trips_exploration.yaml"), _SMALL), folder, "test", lambda _: None).play()
    return folder.path


@pytest.fixture
def audit_input(played: Path, tmp_path: Path) -> AuditInput:
    return read_audit_input(Path(shutil.copytree(played, tmp_path / "run")))


def file_of(audit_input: AuditInput) -> Path:
    return RunFolder(audit_input.history.path.parent).received


def lines_of(path: Path) -> list[list[str]]:
    return [line.split("\t") for line in gzip.decompress(path.read_bytes()).decode().splitlines()]


def result_of(audit_input: AuditInput) -> PromiseResult:
    findings = Findings("P12")
    check_privacy(audit_input, findings)
    return findings.result()


def checks(
    audit_input: AuditInput, text: str, to: str = "", channel: str = "response", source: str = "server1"
) -> list[str]:
    """Return the violations if that was all that anybody received."""
    file_of(audit_input).write_bytes(gzip.compress(f"1.000\t{channel}\t{source}\t{to}\t{text}\n".encode()))
    return [violation.check for violation in result_of(audit_input).violations]


@pytest.mark.slow
def test_a_correct_run_passes_with_everything_tested(played: Path) -> None:
    promise = audit(played).promises["P12"]
    lines = lines_of(RunFolder(played).received)
    assert (promise.verdict, promise.note, promise.checked) == (Verdict.PASS, None, len(lines))
    for channel in ("live", "replay"):
        kinds = {orjson.loads(line[4])["type"] for line in lines if line[1] == channel}
        assert {"session.started", "session.attached", "reservation.prepared", "trip.confirmed"} <= kinds
    refused = {orjson.loads(line[4]).get("type") for line in lines if line[1:4:2] == ["response", "stranger"]}
    assert {f"urn:recarga:problem:unknown-{kind}" for kind in ("reservation", "session", "trip")} <= refused


def test_a_name_is_found_as_a_whole_word_unless_it_is_the_readers_own(audit_input: AuditInput) -> None:
    name = next(iter(audit_input.reservations.values())).driver_id
    for text in (f'{{"anything":"{name}"}}', f'{{"detail":"taken by {name}."}}', f"/v1/sessions?of={name}&x"):
        assert checks(audit_input, text) == checks(audit_input, text, to="somebody") == ["name-shown"]
        assert checks(audit_input, text, to=name) == []
    assert checks(audit_input, f'"{name}000"') == []
    assert checks(audit_input, "{}", channel="mqtt", source=f"pontos/{name}/reserva") == ["name-shown"]


def test_cards_and_the_identifiers_of_apps_are_found(audit_input: AuditInput) -> None:
    assert audit_input.stations is not None
    cards = audit_input.stations.cards
    by_app = next(each for each in audit_input.stations.transactions if each.card not in cards)
    for tag, owner in (next(iter(cards.items())), (by_app.card, by_app.visitor or "")):
        assert checks(audit_input, f'{{"fault":"card:{tag} failed"}}', to="somebody") == ["card-shown"]
        assert checks(audit_input, f'{{"id_tag":"{tag}"}}', to=owner) == []


def test_a_trip_is_found_by_its_id_and_by_its_stops(audit_input: AuditInput) -> None:
    stops = {
        trip.id: sorted({row.point_id for row in audit_input.reservations.values() if row.trip_id == trip.id})
        for trip in audit_input.trips.values()
    }
    trip_id, (one, other, *_) = next((name, points) for name, points in stops.items() if len(points) > 1)
    assert checks(audit_input, f'"{trip_id}"', channel="live") == ["trip-shown"]
    assert checks(audit_input, f'"{trip_id}"', to=audit_input.trips[trip_id].driver_id) == []
    both = f'{{"point_id":"{one}","next":["{other}"]}}'
    assert checks(audit_input, both, to="stranger", channel="replay") == ["route-shown"]
    assert checks(audit_input, both) == [], "a search lists many points"


def test_what_was_not_exercised_is_named(audit_input: AuditInput) -> None:
    audit_input.stations = None
    assert result_of(audit_input).note == "not tested: cards, because nobody had one"
    file_of(audit_input).unlink()  # as in runs on real nodes, and in those of earlier versions
    result = result_of(audit_input)
    assert result.verdict is Verdict.NO_DATA
    assert (result.note or "").startswith("not tested: only virtual runs")


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (gzip.compress(b"a\tb\n", mtime=0), ":1: expected five"),
        (gzip.compress(b"", mtime=0)[:-4], "truncated"),
        (b"text", "cannot be read"),
    ],
)
def test_a_damaged_file_is_an_error(audit_input: AuditInput, content: bytes, words: str) -> None:
    file_of(audit_input).write_bytes(content)
    with pytest.raises(AuditError, match=f"received.tsv.gz.*{words}"):
        result_of(audit_input)


def test_a_late_leak_is_recorded_although_alike_texts_are_not(tmp_path: Path) -> None:
    """And every booking is: it may be the wrong driver's, with nothing but another number in it."""
    log = ReceivedLog(tmp_path / "received", lambda: 1.0)
    for number in range(100):
        log.on_message(Message("pontos/a", b'{"n":%d}' % number))
        log.on_response(
            "server1", Request("server1.a", Reserve("driver-1", 0, 1)), Response(201, b'"driver-%d"' % number)
        )
    log.on_message(Message("pontos/a", b'{"n":7,\n"by":"driver-7"}'))
    for operators in (ReportFault("cut"), Stop("server1.a.s1-1")):
        log.on_response("server1", Request("server1.a", operators), Response(200, b'"driver-7"'))
    log.close()
    lines = lines_of(tmp_path / "received")
    assert [line[4] for line in lines if line[1] == "mqtt"][9:] == ['{"n":9}', '{"n":7, "by":"driver-7"}']
    assert [line[3] for line in lines if line[1] == "response"] == ["driver-1"] * 100


def test_stated_needs_are_found_in_events_and_messages(audit_input: AuditInput) -> None:
    for channel in ("live", "replay", "mqtt"):
        assert checks(audit_input, '{"data":{"wanted_wh":9000}}', channel=channel) == ["needs-shown"]
    assert checks(audit_input, '{"departure_ms":17}', to="driver-1") == []
