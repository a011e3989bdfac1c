"""A network of real processes is upgraded from the last release, one node at a time."""

import json
import os
import sqlite3
import subprocess
import sys
import time
from base64 import b64encode
from contextlib import closing, suppress
from itertools import count, permutations
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen
from uuid import uuid4

import pytest
from websockets.sync.client import connect

from bench.one_node.loop_time import RELEASE
from bench.release import ROOT, unpack
from nodes.util.tls import client_context
from sim.worlds.process import free_port
from tests.support.own_authority import write_certificates
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.nightly, pytest.mark.fresh_python]

COMPANY = ("hill", "vale")
PARTNER = "port"
NODES = (*COMPANY, PARTNER)
PASSWORD = "a-password-of-the-station"
HOUR_MS = 3_600_000


class Network:
    """Two nodes of one company and the node of its partner. The commands are those of the last release."""

    def __init__(self, folder: Path, release: Path, *, is_tls: bool) -> None:
        self.folder = folder
        self.release = release
        self.ports = {node: free_port() for node in NODES}
        origin = "https://localhost" if is_tls else "http://127.0.0.1"
        self.urls = {node: f"{origin}:{port}" for node, port in self.ports.items()}
        write_certificates(folder)
        self.tls = client_context(folder / "ca.pem") if is_tls else None
        self.processes = {}
        self.hours = count(24)
        self.run("access", "access", "--once", "--keys=keys.json", *(f"--node={n}={self.urls[n]}" for n in NODES))
        self.tokens = dict.fromkeys(COMPANY, self.token("operator", "me", COMPANY))
        self.tokens[PARTNER] = self.token("operator", "they", [PARTNER])

    def popen(self, tree, arguments, **streams):
        command = [sys.executable, "-P", "-m", "sim", *arguments]
        variables = {"PYTHONPATH": str(tree), "SSL_CERT_FILE": str(self.folder / "ca.pem")}
        return subprocess.Popen(command, cwd=self.folder, env=os.environ | variables, **streams)

    def run(self, *arguments):
        with self.popen(self.release, arguments, stdout=subprocess.PIPE, text=True) as process:
            output, _ = process.communicate()
        assert process.returncode == 0, arguments
        return output.strip()

    def token(self, role, name, nodes):
        return self.run("token", "--keys=keys.json", f"--role={role}", f"--sub={name}", *(f"--node={n}" for n in nodes))

    def start(self, node, tree):
        arguments = ["node", f"--id={node}", f"--port={self.ports[node]}", f"--url={self.urls[node]}", f"--data={node}"]
        arguments += [f"--auth-keys=access/{node}/keys.json"]
        arguments += [f"--peer={peer}={url}" for peer, url in self.urls.items() if peer != node]
        arguments += ["--tls-cert=cert.pem", "--tls-key=key.pem"] if self.tls else []
        self.processes[node] = self.popen(tree, arguments)

    def stop(self, node):
        process = self.processes.pop(node)
        process.terminate()
        process.wait()

    def is_ready(self, node):
        with suppress(OSError):
            return self.ask(node, "GET", "/readyz")[0] == 200
        return False

    def sees(self, node, peer):
        _, nodes = self.ask(node, "GET", "/v1/nodes")
        return any((item["id"], item["state"]) == (peer, "ALIVE") for item in nodes["items"])

    def wait_until_joined(self):
        wait_until(lambda: all(map(self.is_ready, NODES)))
        wait_until(lambda: all(self.sees(node, peer) for node, peer in permutations(NODES, 2)))

    def ask(self, node, method, path, body=None, token=None):
        headers = {"Authorization": f"Bearer {token or self.tokens[node]}", "Content-Type": "application/json"}
        if path == "/v1/reservations":
            headers["Idempotency-Key"] = str(uuid4())
        data = None if body is None else json.dumps(body).encode()
        try:
            response = urlopen(
                Request(self.urls[node] + path, data, headers, method=method), timeout=30, context=self.tls
            )
        except HTTPError as error:
            response = error
        with response:
            return response.status, json.loads(response.read() or "null")

    def must(self, node, method, path, body=None):
        status, response = self.ask(node, method, path, body)
        assert status < 300, response
        return response

    def reserve(self, node, owner, token):
        start_ms = time.time_ns() // 1_000_000 + next(self.hours) * HOUR_MS
        body = {"point_id": f"{owner}.quay", "start_ms": start_ms, "end_ms": start_ms + HOUR_MS // 2}
        return self.ask(node, "POST", "/v1/reservations", body, token)[0]

    def cards(self, node):
        return {card["id_tag"] for card in self.must(node, "GET", "/v1/cards")["items"]}

    def is_accepted_at_partner(self, id_tag):
        headers = {"Authorization": "Basic " + b64encode(f"BOX:{PASSWORD}".encode()).decode()}
        url = self.urls[PARTNER].replace("http", "ws") + "/ocpp/BOX"
        with connect(url, subprotocols=["ocpp1.6"], additional_headers=headers, ssl=self.tls) as station:
            call(station, "BootNotification", chargePointVendor="Vendor", chargePointModel="Model")
            return call(station, "Authorize", idTag=id_tag)["idTagInfo"]["status"] == "Accepted"


def call(station, action, **payload):
    """Return the node's response to a station's call, and refuse the node's own calls meanwhile."""
    station.send(json.dumps([2, action, action, payload]))
    while (message := json.loads(station.recv(30)))[0] == 2:
        station.send(json.dumps([4, message[1], "NotSupported", "", {}]))
    return message[2]


@pytest.fixture(params=["http", "https"])
def network(tmp_path, request):
    release = tmp_path / "release"
    release.mkdir()
    if not unpack(RELEASE, release):
        pytest.skip(f"git has no commit {RELEASE} here")
    network = Network(tmp_path, release, is_tls=request.param == "https")
    try:
        for node in NODES:
            network.start(node, release)
        network.wait_until_joined()
        yield network
    finally:
        for node in list(network.processes):
            network.stop(node)


def set_up_partners(network):
    point = {"id": "quay", "name": "Quay", "max_power_w": 22_000, "price_per_kwh_minor": 200, "currency": "BRL"}
    agreement = {"accept_drivers": True, "send_drivers": True}
    for node in NODES:
        network.must(node, "POST", "/v1/points", point | {"connector": "IEC_62196_T2"})
    for node in COMPANY:
        network.must(node, "PUT", f"/v1/partners/{PARTNER}", agreement)
        network.must(PARTNER, "PUT", f"/v1/partners/{node}", agreement)
    network.must(
        PARTNER,
        "PUT",
        "/v1/stations/BOX",
        {"registration": "ACCEPTED", "password": PASSWORD, "connectors": {"1": f"{PARTNER}.quay"}},
    )


def restart(network, node, tree, step):
    """Restart a node, delete a card and block a driver while it is down, and check the network afterwards."""
    home, other = COMPANY if node != COMPANY[0] else reversed(COMPANY)
    blocked = network.token("driver", f"blocked{step}", COMPANY)
    welcome = network.token("driver", f"welcome{step}", COMPANY)
    for owner in COMPANY:
        network.must(owner, "PUT", f"/v1/cards/LOST{step}", {"driver_id": f"welcome{step}"})
    network.must(home, "PUT", f"/v1/cards/KEPT{step}", {"driver_id": f"welcome{step}"})
    assert network.reserve(other, other, blocked) == 201

    network.stop(node)
    network.must(home, "DELETE", f"/v1/cards/LOST{step}")
    network.must(home, "POST", "/v1/blocks", {"driver_id": f"blocked{step}", "blocked": True})
    network.start(node, tree)
    wait_until(lambda: network.is_ready(node))
    assert network.reserve(other, other, blocked) == 403
    assert f"LOST{step}" not in network.cards(other)

    network.wait_until_joined()
    wait_until(lambda: network.reserve(home, PARTNER, welcome) == 201, every_s=0.5)
    assert network.reserve(home, PARTNER, blocked) == 403
    wait_until(lambda: network.is_accepted_at_partner(f"KEPT{step}"), every_s=0.5)
    assert not network.is_accepted_at_partner(f"LOST{step}")


def test_cards_blocks_and_partners_work_at_every_step(network):
    """An old node also restarts beside a new one, so that each version catches up from the other."""
    set_up_partners(network)
    steps = [("hill", ROOT), ("vale", network.release), (PARTNER, ROOT), ("vale", ROOT)]
    for step, (node, tree) in enumerate(steps):
        restart(network, node, tree, step)
    (network.folder / "token").write_text(network.tokens["hill"])
    assert PARTNER in network.run("partner", "list", f"--node={network.urls['hill']}", "--token-file=token")


@pytest.mark.parametrize("network", ["http"], indirect=True)
def test_a_name_that_one_node_has_stored_with_a_space_keeps_its_bookings(network):
    set_up_partners(network)
    network.must("vale", "PATCH", "/v1/contacts/ana", {"language": "pt"})
    network.stop("vale")
    with closing(sqlite3.connect(network.folder / "vale/vale.db")) as database, database:
        database.execute("update contact set id = 'ana '")  # as a migration leaves such a name
    network.start("vale", network.release)
    network.wait_until_joined()
    booked = set()
    for node in ("hill", "vale"):
        start_ms = time.time_ns() // 1_000_000 + next(network.hours) * HOUR_MS
        wish = {"point_id": "vale.quay", "driver_id": "ana ", "start_ms": start_ms, "end_ms": start_ms + HOUR_MS // 2}
        booked.add(network.must("vale", "POST", "/v1/reservations", wish)["id"])
        network.stop(node)
        network.start(node, ROOT)
        network.wait_until_joined()
        for asked in COMPANY:
            found = network.must(asked, "GET", "/v1/reservations?driver_id=ana%20")["items"]
            assert {reservation["id"] for reservation in found} == booked
