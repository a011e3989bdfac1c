"""The rules of OCPP-J: malformed messages, calls in order, responses to own calls."""

import asyncio
import threading
from typing import Any

import orjson
import pytest

from nodes.features.stations.ocpp.connection import Connection, Disconnected, NotSent, TryLater
from nodes.features.stations.ocpp.frames import LARGE_BYTES, parse_interruptibly
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.util.supervisor import Supervisor
from tests.support.waiting import until

HEARTBEAT = '[2,"1","Heartbeat",{}]'
NOW = {"currentTime": "2026-12-18T10:00:00Z"}


class Wire:
    """Keeps what is sent."""

    def __init__(self) -> None:
        self.sent: list[Any] = []
        self.closed: int | None = None

    def send(self, text: str) -> None:
        self.sent.append(orjson.loads(text))

    def close(self, code: int, reason: str) -> None:
        self.closed = code


async def heartbeat(action: str, payload: dict[str, Any]) -> dict[str, Any]:
    assert (action, payload) == ("Heartbeat", {})
    return NOW


def connected(version: Version = Version.V1_6, respond: Any = heartbeat) -> tuple[Connection, Wire]:
    wire = Wire()
    ids = iter(range(1, 1_000))
    return Connection(version, wire, respond, lambda: f"n{next(ids)}", supervisor=Supervisor()), wire


async def turns(count: int = 5) -> None:
    for _ in range(count):
        await asyncio.sleep(0)


@pytest.mark.parametrize("version", Version)
async def test_a_call_is_answered_under_its_id(version: Version) -> None:
    connection, wire = connected(version)
    connection.receive(HEARTBEAT)
    await turns()
    assert wire.sent == [[3, "1", NOW]]


@pytest.mark.parametrize(
    ("text", "in_1_6", "in_2_0_1"),
    [
        ("[2,", ["-1", "FormationViolation"], ["-1", "RpcFrameworkError"]),
        ('[2,"7","Heartbeat",{,}]', ["7", "FormationViolation"], ["7", "RpcFrameworkError"]),
        ('\ufeff [ 2 , "7" , "Heartbeat", {"a": NaN', ["7", "FormationViolation"], ["7", "RpcFrameworkError"]),
        ('[2,"7","Heartbeat",{"a":1e999}]', ["7", "FormationViolation"], ["7", "RpcFrameworkError"]),
        pytest.param(
            f'[2,"7","Heartbeat",{"[" * 300}{"]" * 300}]',
            ["7", "FormationViolation"],
            ["7", "RpcFrameworkError"],
            id="deep",
        ),
        pytest.param(
            f'[2,"7","Heartbeat",[{"{}," * 200_000}0]]',
            ["7", "FormationViolation"],
            ["7", "RpcFrameworkError"],
            id="many",
        ),
        ('[3,"7",{,}]', None, None),
        ('[2,"7","HeartbeatResponse",{}]', ["7", "NotImplemented"], ["7", "NotImplemented"]),
        ("{}", ["-1", "FormationViolation"], ["-1", "RpcFrameworkError"]),
        ('[2,"7","Heartbeat"]', ["7", "FormationViolation"], ["7", "RpcFrameworkError"]),
        ('[9,"7","Heartbeat",{}]', None, ["7", "MessageTypeNotSupported"]),
        ('[2,"7","Dance",{}]', ["7", "NotImplemented"], ["7", "NotImplemented"]),
        ('[2,"7","../Heartbeat",{}]', ["7", "NotImplemented"], ["7", "NotImplemented"]),
        ('[2,"7","Heartbeat",{"a":1}]', ["7", "FormationViolation"], ["7", "FormatViolation"]),
        ('[2,"7","Heartbeat",[]]', ["7", "TypeConstraintViolation"], ["7", "TypeConstraintViolation"]),
        ('[2,"7","Authorize",{}]', ["7", "OccurenceConstraintViolation"], ["7", "OccurrenceConstraintViolation"]),
    ],
)
async def test_a_wrong_message_gets_the_error_of_the_standard(
    text: str, in_1_6: list[str] | None, in_2_0_1: list[str] | None
) -> None:
    for version, expected in ((Version.V1_6, in_1_6), (Version.V2_0_1, in_2_0_1)):
        connection, wire = connected(version)
        connection.receive(text)
        await turns()
        assert [frame[1:3] for frame in wire.sent] == ([] if expected is None else [expected])
        connection.receive(HEARTBEAT)
        await turns()
        assert wire.sent[-1] == [3, "1", NOW], "the connection goes on"


async def test_calls_are_answered_one_after_the_other() -> None:
    """And a flood is refused instead of kept."""
    first = asyncio.Event()

    async def respond(_action: str, _payload: dict[str, Any]) -> dict[str, Any]:
        await first.wait()
        return NOW

    connection, wire = connected(respond=respond)
    for number in range(150):
        connection.receive(f'[2,"{number}","Heartbeat",{{}}]')
    await turns()
    refused = [frame[1] for frame in wire.sent]
    assert all(frame[0] == 4 for frame in wire.sent)
    first.set()
    await turns(200)
    answered = [int(frame[1]) for frame in wire.sent if frame[0] == 3]
    assert answered == sorted(answered)
    assert len(answered) + len(refused) == 150
    assert len(refused) >= 49


async def test_own_calls_wait_for_one_another() -> None:
    """A late or foreign response changes nothing."""
    connection, wire = connected()
    calls = [asyncio.ensure_future(connection.call("Reset", {"type": kind}, 5)) for kind in ("Soft", "Hard")]
    await turns()
    assert wire.sent == [[2, "n1", "Reset", {"type": "Soft"}]]
    connection.receive('[3,"n7",{"status":"Rejected"}]')
    connection.receive('[3,"n1",{"status":"Accepted"}]')
    await turns()
    assert wire.sent[1:] == [[2, "n2", "Reset", {"type": "Hard"}]]
    connection.receive('[4,"n2","NotSupported","no",{}]')
    assert await calls[0] == {"status": "Accepted"}
    with pytest.raises(CallFailed) as failure:
        await calls[1]
    assert failure.value.code == "NotSupported"


async def test_an_invalid_response_and_a_lost_connection_fail_the_call() -> None:
    connection, _ = connected()
    calling = asyncio.ensure_future(connection.call("Reset", {"type": "Soft"}, 5))
    await turns()
    connection.receive('[3,"n1",{"status":"Perhaps"}]')
    with pytest.raises(CallFailed) as failure:
        await calling
    assert failure.value.code == ErrorCode.PROPERTY_VIOLATION
    calling = asyncio.ensure_future(connection.call("Reset", {"type": "Soft"}, 5))
    await turns()
    connection.end()
    with pytest.raises(Disconnected):
        await calling


async def test_what_cannot_be_answered_now_is_repeated_by_the_station() -> None:
    """An error would make it give up its message."""

    async def busy(_action: str, _payload: dict[str, Any]) -> dict[str, Any]:
        raise TryLater("the disk is full")

    connection, wire = connected(respond=busy)
    connection.receive(HEARTBEAT)
    await turns()
    assert (wire.sent, wire.closed, connection.ended.done()) == ([], 1013, True)


async def test_no_call_overtakes_one_that_the_station_has_to_repeat() -> None:
    tried = []

    async def busy(action: str, _payload: dict[str, Any]) -> dict[str, Any]:
        tried.append(action)
        raise TryLater("the disk is full")

    connection, _ = connected(respond=busy)
    for _ in range(2):
        connection.receive(HEARTBEAT)
        connection.receive(HEARTBEAT)
        await turns()
    assert tried == ["Heartbeat"]


async def test_calls_of_ended_connections_are_processed_before_those_of_the_next() -> None:
    """Also if a connection without calls lies between."""
    seen = []
    disk = asyncio.Event()

    async def respond(_action: str, payload: dict[str, Any]) -> dict[str, Any]:
        seen.append(payload["idTag"])
        await disk.wait()
        return {}

    connection = None
    for tags in ("ABC", "", "DE", "F"):
        connection = Connection(Version.V1_6, Wire(), respond, str, after=connection, supervisor=Supervisor())
        for tag in tags:
            connection.receive(f'[2,"1","Authorize",{{"idTag":"{tag}"}}]')
        connection.end()
        await turns()
    disk.set()
    await connection.backlog
    assert seen == list("ABCDEF")


async def test_an_unreadable_response_fails_its_call_at_once() -> None:
    connection, _ = connected()
    calling = asyncio.ensure_future(connection.call("Reset", {"type": "Soft"}, 600))
    await turns()
    connection.receive('[3,"n1",{"status":"Accepted",}]')
    with pytest.raises(CallFailed, match="the response is unreadable: malformed JSON"):
        await calling


async def test_the_time_of_a_call_begins_when_it_is_sent_and_its_wait_is_bounded(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    now_s = 0.0
    monkeypatch.setattr(asyncio.get_running_loop(), "time", lambda: now_s)
    connection, wire = connected()
    calls = [asyncio.ensure_future(connection.call("Reset", {"type": "Soft"}, 30)) for _ in range(5)]
    await turns()
    for number in range(1, 5):
        now_s += 29
        await turns()
        connection.receive(f'[3,"n{number}",{{"status":"Accepted"}}]')
        await turns()
    assert [await each for each in calls[:4]] == [{"status": "Accepted"}] * 4
    with pytest.raises(NotSent):
        await calls[4]
    assert len(wire.sent) == 4


@pytest.mark.parametrize(
    "value",
    [
        *(b'"text"', b'"\\ud83d\\ude00"', b"1.5", b"-0", b"123456789012345678901234567890", b'{"a":1,"a":2}'),
        *(b'"\\ud800"', b'"\xff"', b'"\n"', b"NaN", b"-Infinity", b"1e999", b"[1,]"),
        *(b"[" * 100 + b"]" * 100, b"[" * 5_000 + b"]" * 5_000),
    ],
    ids=lambda value: repr(value[:20]) + str(len(value)),
)
async def test_a_large_message_is_read_like_a_small_message(value: bytes) -> None:
    async def outcome(padding: int) -> tuple[list[Any], list[Any]]:
        payloads = []

        async def respond(_action: str, payload: Any, _error: CallFailed) -> dict[str, Any]:
            payloads.append(payload)
            return NOW

        wire = Wire()
        connection = Connection(Version.V1_6, wire, heartbeat, lambda: "n", respond, supervisor=Supervisor())
        await connection.receive_any_size(b'[2,"7","Heartbeat",{"a":%b}%b]' % (value, b" " * padding))
        await until(lambda: wire.sent)
        return payloads, wire.sent[0][:3]

    assert await outcome(LARGE_BYTES) == await outcome(0)


async def test_other_work_goes_on_while_a_large_message_is_parsed(monkeypatch: pytest.MonkeyPatch) -> None:
    loop_has_turned = threading.Event()

    def parse_after_a_turn(data):
        assert loop_has_turned.wait(timeout=30)
        return parse_interruptibly(data)

    monkeypatch.setattr("nodes.features.stations.ocpp.connection.parse_interruptibly", parse_after_a_turn)
    connection, wire = connected()
    asyncio.get_running_loop().call_soon(loop_has_turned.set)
    await connection.receive_any_size(HEARTBEAT + " " * LARGE_BYTES)
    await until(lambda: wire.sent)
    assert wire.sent == [[3, "1", NOW]]
