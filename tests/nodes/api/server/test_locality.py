"""What a request's headers say about the caller's machine."""

import pytest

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
