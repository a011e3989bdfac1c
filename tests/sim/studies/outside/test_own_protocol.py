"""A server with a protocol of its own and a few fixed seats, which the run starts and kills."""

import sys
from pathlib import Path

import pytest

from sim.studies.outside.checks import Check
from sim.worlds.process import free_port
from tests.sim.cli.commands import recarga
from tests.sim.studies.outside.races import report, with_verdict

pytestmark = pytest.mark.system

SERVER = """
import os, socketserver, sys, threading, time
port, fault = sys.argv[1:]
lock = threading.Lock()
if fault == "forgets":
    for seat in os.listdir("seats"):
        os.remove(f"seats/{seat}")
if fault == "blocked-port" and os.listdir("seats") and not os.path.exists("tried"):
    open("tried", "w")
    sys.exit("Address already in use")
taken = set(os.listdir("seats"))

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        seats = self.rfile.readline().decode().split()
        time.sleep(0.3 * (len(seats) == 1 and fault == "halves-trips"))  # a kill follows when trips are half stored
        with lock:
            is_free = taken.isdisjoint(seats)
            taken.update(seats if is_free else ())
        for number, seat in enumerate(seats if is_free else ()):
            time.sleep(0.6 * number)
            open(f"seats/{seat}", "w")
        self.wfile.write(b"yes" if is_free else b"no")

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 64
socketserver.ThreadingTCPServer(("127.0.0.1", int(port)), Handler).serve_forever()
"""
ADAPTER = """
import asyncio

async def points(http):
    return range({seats})

async def book(http, *seats):
    reader, writer = await asyncio.open_connection(http.host, http.port)
    try:
        writer.write(" ".join(map(str, seats)).encode() + b"\\n")
        return await reader.readexactly(2) == b"ye"
    finally:
        writer.close()

async def reserve(http, point, driver):
    return await book(http, point)
"""
TRIP = """
async def trip(http, points, driver):
    return await book(http, *points)
"""


def run(fault, seats, more_functions=""):
    port = free_port()
    Path("seats").mkdir()
    Path("server.py").write_text(SERVER)
    Path("adapter.py").write_text(ADAPTER.format(seats=seats) + more_functions)
    server = f"{{url: 'tcp://127.0.0.1:{port}', start: '{sys.executable} server.py {port} {fault}'}}"
    race = f"{{adapter: adapter.py, sync_s: 0, kills: 1, crowd: 4, servers: [{server}]}}"
    Path("s.yaml").write_text(f"name: s\ntime: {{duration_s: 40}}\nrace: {race}\n")
    return recarga("run", "s.yaml", "--out", "out")


@pytest.mark.parametrize(("fault", "verdict"), [("none", "PASS"), ("forgets", "FAIL")])
def test_six_seats_are_enough_for_crowds_and_a_kill(fault, verdict):
    said = run(fault, 6)
    assert report()["verdict"] == verdict, said
    assert Check.DURABLE in with_verdict(verdict)
    assert Check.ONE_WINNER in with_verdict("PASS")


def test_a_port_that_is_still_blocked_after_a_kill_is_waited_for():
    assert run("blocked-port", 6).code == 0
    assert Path("tried").exists()


def test_a_kill_that_finds_no_free_seat_checks_the_earlier_bookings():
    said = run("forgets", 2)
    assert (said.code, with_verdict("FAIL")) == (1, [Check.DURABLE]), said


def test_half_a_trip_after_a_crash_is_found_without_a_list(monkeypatch):
    monkeypatch.setattr("sim.studies.outside.crashes.random.randint", lambda *_: 1)  # the first grant brings the kill
    said = run("halves-trips", 30, TRIP)
    assert with_verdict("FAIL") == [Check.WHOLE_AFTER_CRASH], said


def test_a_missing_await_is_still_named():
    said = run("none", 6, "async def reserve(http, point, driver):\n    http.post('/').close()\n    return True\n")
    assert said.code == 2 and "is an await missing?" in said.err
