"""A log that nobody reads stops nothing, and a log that is read loses nothing."""

import fcntl
import json
import logging
import os
import re
import select
import socket
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from urllib.parse import urlsplit

import pytest

from nodes.util import log_buffer
from nodes.util.log_buffer import LogBuffer
from sim.worlds.process import free_port


def fill(descriptor):
    """Fill a pipe, so that the next write blocks."""
    flags = fcntl.fcntl(descriptor, fcntl.F_GETFL)
    os.set_blocking(descriptor, False)
    for size in (4096, 1):
        with suppress(BlockingIOError):
            while True:
                os.write(descriptor, b"\n" * size)
    fcntl.fcntl(descriptor, fcntl.F_SETFL, flags)


def test_the_latest_lines_and_the_number_of_dropped_lines_come_when_the_reader_is_back(monkeypatch):
    monkeypatch.setattr(log_buffer, "LINES_MAX", 50)
    monkeypatch.setattr(log_buffer, "PATIENCE_S", 0.01)
    monkeypatch.setattr(LogBuffer, "dropped", 0)
    reading, writing = os.pipe()
    fill(writing)
    handler = LogBuffer(writing)
    for number in range(500):
        handler.handle(logging.makeLogRecord({"msg": "line %d", "args": (number,)}))
    handler.flush()
    lines = []
    with os.fdopen(reading) as log:
        while "line 499" not in lines:
            lines += filter(None, [log.readline().strip()])
    os.close(writing)
    numbers = [int(line.split()[1]) for line in lines if line.startswith("line")]
    told = sum(int(line.split()[0]) for line in lines if "dropped" in line)
    assert (numbers == sorted(numbers), numbers[-50]) == (True, 450)
    assert 0 < told == LogBuffer.dropped == 500 - len(numbers)


@pytest.mark.system
def test_a_live_reader_gets_every_line_up_to_the_exit():
    program = "import logging; from nodes.util.logs import set_up; set_up(20); [logging.info(n) for n in range(5000)]"
    log = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True).stderr
    assert re.findall(r"\d+$", log, re.MULTILINE) == [str(number) for number in range(5000)]


@pytest.mark.system
@pytest.mark.parametrize("server", ["node", "web"])
def test_a_server_whose_output_is_blocked_serves_and_stops(tmp_path, server):
    options = (
        ["--id", "hill", "--data", tmp_path, "--log-format", "json"]
        if server == "node"
        else ["--node", f"http://127.0.0.1:{free_port()}"]
    )
    command = [sys.executable, "-m", "nodes", server, *options, "--port", "0", "--json", "--log-level", "info"]
    reading, writing = os.pipe()
    with subprocess.Popen(command, stdout=writing, stderr=writing) as process, os.fdopen(reading) as output:
        try:
            url = json.loads(next(line for line in output if '"ready"' in line))["url"]
            fill(writing)
            with socket.create_connection(("127.0.0.1", urlsplit(url).port), timeout=60) as connection:
                connection.sendall(b"no HTTP\r\n\r\n")  # uvicorn logs a warning
                assert b"400" in connection.recv(100)
            with urllib.request.urlopen(f"{url}/{'metrics' if server == 'node' else ''}", timeout=60) as response:
                assert server == "web" or b"recarga_log_lines_dropped_total 0" in response.read()
            process.terminate()
            assert process.wait(60) == 0
        finally:
            process.kill()
            os.close(writing)


def test_an_exit_waits_for_a_reader_that_is_slow_but_alive(monkeypatch):
    monkeypatch.setattr(LogBuffer, "dropped", 0)
    reading, writing = os.pipe()
    fill(writing)
    handler = LogBuffer(writing)
    for number in range(200):
        handler.emit(logging.makeLogRecord({"msg": f"{number:0300}"}))
    with ThreadPoolExecutor() as pool:
        flushed = pool.submit(handler.flush)
        received = b""
        while wait([flushed], timeout=0.1).not_done:  # 40 kB a second
            received += os.read(reading, 4096)
    assert len((received + os.read(reading, 1 << 20)).split()) == 200


def test_every_write_ends_with_a_line_and_fits_a_pipe_unless_one_line_is_longer():
    lines = ["x" * length for length in (*range(1, 900, 7), 9_000, 5)]
    reading, writing = socket.socketpair(type=socket.SOCK_DGRAM)  # each write arrives by itself
    with reading, writing:
        for end in (reading, writing):
            for buffer in (socket.SO_SNDBUF, socket.SO_RCVBUF):
                end.setsockopt(socket.SOL_SOCKET, buffer, 200_000)
        reading.settimeout(60)
        handler = LogBuffer(writing.fileno())
        for line in lines:
            handler.handle(logging.makeLogRecord({"msg": line}))
        received = []
        while len(received) < len(lines):
            written = reading.recv(65_536).decode()
            assert written.endswith("\n")
            assert len(written) <= select.PIPE_BUF or written.count("\n") == 1
            received += written.splitlines()
    assert received == lines
