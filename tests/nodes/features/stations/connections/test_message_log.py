"""The last messages of a station: their bounds, and that they show no secret."""

from typing import Any

import orjson
import pytest

from nodes.features.stations.connections.message_log import MESSAGE_BYTES_MAX, MESSAGES_MAX, NODE_BYTES_MAX, MessageLog

SECRET = "hunter2hunter2hunt"
KEY = {"key": "AuthorizationKey", "value": SECRET}
VARIABLE = {"component": {"name": "SecurityCtrlr"}, "variable": {"name": "BasicAuthPassword"}}
CHANGE = [2, "1", "ChangeConfiguration", KEY]
GET = [2, "1", "GetConfiguration", {}]
URL = f"ftp://user:{SECRET}@files.example/fw.bin"


def shown(*frames: Any) -> list[Any]:
    """Return the log of these messages, oldest first. They alternate in direction, and the node sends the first."""
    log = MessageLog()
    for at, frame in enumerate(frames):
        log.add(at, frame if isinstance(frame, (str, bytes)) else orjson.dumps(frame), at % 2 == 0, 1)
    return log.shown()[::-1]


@pytest.mark.parametrize(
    "frames",
    [
        [CHANGE, [3, "1", {"status": "Accepted", "echo": SECRET}]],
        [CHANGE, [4, "1", "InternalError", f"can't set {SECRET}", {"was": SECRET}]],
        [CHANGE, f'[3,"1",{{"status":{SECRET}'],
        [CHANGE, f"ERROR {SECRET}"],
        [[4, "1", "InternalError", f"its call is displaced: {SECRET}", {}]],
        [GET, [3, "1", {"configurationKey": [KEY, {"key": "WifiPSK", "value": SECRET}, {"key": "Url", "value": URL}]}]],
        [GET, [3, "1", {"configurationKey": [{"Value": SECRET, "Key": "authorizationkey"}]}]],
        [GET, f'[3,"1",{{"configurationKey":[{{"value":"{SECRET}","readonly":tru'],
        [GET, [3, "1", {"configurationKey": [{"value": SECRET, "pad": "x" * 5_000, "key": "AuthorizationKey"}]}]],
        [[2, "1", "SetVariables", {"setVariableData": [VARIABLE | {"attributeValue": SECRET}]}]],
        [[2, "1", "NotifyReport", {"reportData": [VARIABLE | {"variableAttribute": [{"value": SECRET}]}]}]],
        [[2, "1", "NotifyEvent", {"eventData": [VARIABLE | {"actualValue": SECRET}]}]],
        [[2, "1", "UpdateFirmware", {"location": URL}], [4, "1", "GenericError", f"bad login {SECRET}", {}]],
        [[2, "1", "GetDiagnostics", {"location": f"https://files.example/up?sig={SECRET}"}]],
        [[2, "1", "GetDiagnostics", {"location": f"user:{SECRET}@files.example"}]],
        [f'[2,"1","UpdateFirmware",{{"x":"ftp:\\/\\/user:{SECRET}'],
        [[2, "1", "SetNetworkProfile", {"vpn": {"server": "s", "key": SECRET}, "apn": {"apnPassword": SECRET}}]],
        [[2, "1", "DataTransfer", {"vendorId": "v", "data": orjson.dumps(KEY).decode()}]],
        [[2, "1", "SecurityEventNotification", {"techInfo": f"password changed to {SECRET}"}]],
        [[2, "1", "Authorize", {"idToken": {"idToken": SECRET, "type": "KeyCode"}}]],
        [orjson.dumps(CHANGE).decode().encode("utf-16")],
        [[2, "1", "ChangeConfiguration", ["AuthorizationKey", SECRET]]],
    ],
)
def test_no_secret_is_shown(frames: list[Any]) -> None:
    assert "hunter" not in orjson.dumps(shown(*frames)).decode().replace("\\u0000", "")


def test_an_apps_identifier_is_hidden_and_a_card_is_not() -> None:
    start = [2, "1", "RemoteStartTransaction", {"idTag": "APPABCDEFGHIJKLM"}]
    texts = [
        each["text"] for each in shown(start, '[2,"2","Authorize",{"idTag":"appabcdefg', '[2,"3","A",{"idTag":"04"}]')
    ]
    assert texts == [
        '[2,"1","RemoteStartTransaction",{"idTag":"APP***"}]',
        '[2,"2","Authorize",{"idTag":"APP***',
        '[2,"3","A",{"idTag":"04"}]',
    ]


def test_what_is_no_secret_stays() -> None:
    keys = [{"key": name, "readonly": False, "value": "30"} for name in ("WebSocketPingInterval", "MaxKeys")]
    card = [2, "2", "Authorize", {"idToken": {"idToken": "04A1", "type": "ISO14443"}}]
    frames = [GET, [3, "1", {"configurationKey": keys}], card, [4, "2", "SecurityError", "the station is pending", {}]]
    assert [orjson.loads(each["text"]) for each in shown(*frames)] == frames
    call, response = shown(CHANGE, [3, "1", {"status": "Rejected"}])
    assert call["text"] == '[2,"1","ChangeConfiguration",{"key":"AuthorizationKey","value":"***"}]'
    assert (response["action"], response["text"]) == ("ChangeConfiguration", '[3,"1",{"status":"Rejected"}]')


def test_number_and_size_are_bounded() -> None:
    assert [each["at_ms"] for each in shown(*[GET] * 150)] == list(range(150 - MESSAGES_MAX, 150))
    large = b'[2,"1","MeterValues",{"value":"' + b"1" * 1_000_000
    (kept,) = shown(large)
    assert (len(kept["text"]), kept["size"], kept["is_cut"]) == (MESSAGE_BYTES_MAX, len(large), True)
    log = MessageLog()
    for _ in range(100):
        log.add(0, large[:500], False, 5_000)
    assert 0 < 500 * len(log.shown()) <= NODE_BYTES_MAX / 5_000
