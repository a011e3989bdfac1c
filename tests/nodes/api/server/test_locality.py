"""What a request's headers say about the caller's machine."""

import sys

import pytest

from nodes.api.server import locality
from nodes.api.server.locality import forwarded_for, is_direct_to_localhost, is_from_elsewhere


def headers(text):
    fields = (field.partition(": ") for field in text.split(" | "))
    return [(name.lower().encode(), value.encode()) for name, _, value in fields]


DIRECT = ["Host: localhost:8000", "Host: 127.0.0.1", "Host: [::1]:9000", "Host: app.localhost"]
OF_THIS_MACHINE = [
    "Host: server1:9000",
    "Host: charging.example | X-Forwarded-For: 127.0.0.1",
    "Host: localhost | X-Forwarded-For: ::1, ::ffff:127.0.0.1 | X-Forwarded-Proto: https",
    'Host: localhost | Forwarded: for="[::1]:4711";proto=https',
]
ELSEWHERE = [
    "Host: localhost | X-Forwarded-For: 203.0.113.7",
    "Host: localhost | X-Forwarded-For: 127.0.0.1, 203.0.113.7",
    "Host: localhost | X-Forwarded-For: 203.0.113.7 | X-Forwarded-For: 127.0.0.1",
    "Host: localhost | X-Forwarded-For: 127.0.0.1.example",
    "Host: localhost | X-Forwarded-For: unknown",
    "Host: localhost | X-Real-IP: 10.0.0.7",
    'Host: localhost | Forwarded: for=127.0.0.1, For="[2001:db8::7]"',
    "Host: localhost | Forwarded: proto=https",
    "Host: localhost | X-Forwarded-Proto: https",
    "Host: localhost | Via: 1.1 proxy",
    "Host: charging.example",
    "Host: 192.168.1.5:9000",
    "Host: [2001:db8::1]",
]


@pytest.mark.parametrize("text", DIRECT + OF_THIS_MACHINE + ELSEWHERE)
def test_a_request_is_told_by_its_headers(text):
    assert is_direct_to_localhost(headers(text)) == (text in DIRECT)
    assert is_from_elsewhere(headers(text)) == (text in ELSEWHERE)


@pytest.mark.parametrize("text", DIRECT + OF_THIS_MACHINE + ELSEWHERE)
def test_a_further_proxy_on_this_machine_hides_nothing(text):
    passed_on = f"Host: localhost | X-Forwarded-For: {forwarded_for(headers(text), '127.0.0.1')}"
    assert is_from_elsewhere(headers(passed_on)) == (text in ELSEWHERE)


@pytest.mark.parametrize(
    ("text", "is_elsewhere"),
    [
        ("Origin: https://charging.example", True),
        ("Referer: http://office-pc/ui/", True),
        ("Origin: http://localhost:5173 | Referer: http://127.0.0.1:9000/docs", False),
        ("Origin: null", False),
        ("Referer: https://manual.example/tutorial | Sec-Fetch-Mode: navigate", False),
        ("Origin: https://charging.example | X-Forwarded-For: 127.0.0.1", False),
    ],
)
def test_a_page_shows_a_proxy_that_adds_no_header(text, is_elsewhere):
    sent = headers(f"Host: 127.0.0.1:9000 | {text}")
    assert is_from_elsewhere(sent) == is_elsewhere
    assert not is_from_elsewhere(sent, is_page_allowed=True)


@pytest.mark.parametrize("is_container", [False, True])
def test_only_a_containers_gateway_counts_as_its_machine(is_container, tmp_path, monkeypatch):
    routes = tmp_path / "route"
    gateway = int.from_bytes(bytes([172, 18, 0, 1]), sys.byteorder)
    routes.write_text(f"Iface Destination Gateway\neth0 00000000 {gateway:08X} 0003\neth0 000012AC 00000000 0001\n")
    monkeypatch.setattr(locality, "_ROUTES", routes)
    monkeypatch.setattr(locality, "_CONTAINER_MARKS", [routes] if is_container else [])
    monkeypatch.setattr(locality, "_gateways_of_container", locality._gateways_of_container.__wrapped__)
    callers = ("127.0.0.1", "::1", "172.18.0.1", "172.18.0.5", "0.0.0.0", "unknown")
    assert [locality.is_own_machine(caller) for caller in callers] == [True, True, is_container, False, False, False]
