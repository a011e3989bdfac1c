"""A small mobility provider of OCPI 2.2.1 on loopback, and a charge of one of its drivers."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from uuid import uuid4

from websockets.sync.client import connect

from tests.nodes.web.network import ask, done

COMPANY = "Noord <b>&</b> Co"
REFUSAL = "<img src=x> \x1b[31mno such contract"


class OutsideParty(ThreadingHTTPServer):
    """It takes all that it gets, except CDRs while it ``refuses``."""

    def __init__(self, party_id: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.party_id = party_id
        self.origin = f"http://127.0.0.1:{self.server_port}"
        self.refuses = False
        self.received: list[tuple[str, str, Any]] = []
        """The path, the header ``Authorization`` and the body of each request."""

    def bodies(self, module: str) -> list[Any]:
        return [body for path, _, body in self.received if path.startswith(f"/{module}")]

    def data_at(self, path: str) -> Any:
        roles = {"credentials": "SENDER", "locations": "RECEIVER", "tariffs": "RECEIVER", "cdrs": "RECEIVER"}
        endpoints = [{"identifier": name, "role": role, "url": f"{self.origin}/{name}"} for name, role in roles.items()]
        role = {"role": "EMSP", "country_code": "DE", "party_id": self.party_id, "business_details": {"name": COMPANY}}
        return {
            "/versions": [{"version": "2.2.1", "url": f"{self.origin}/details"}],
            "/details": {"version": "2.2.1", "endpoints": endpoints},
            "/credentials": {"token": "token-c", "url": f"{self.origin}/versions", "roles": [role]},
        }.get(path)

    def charge(self, node_url: str, point_id: str) -> None:
        """Push a card to the node that has registered here, and charge 5 Wh with it at a new station."""
        card = uuid4().hex[:14].upper()
        now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
        token = {"country_code": "DE", "party_id": self.party_id, "uid": card, "type": "RFID", "contract_id": card}
        token |= {"issuer": "Noord", "valid": True, "whitelist": "ALWAYS", "last_updated": now}
        secret = self.bodies("credentials")[-1]["token"]
        url = f"{node_url}/ocpi/2.2.1/tokens/DE/{self.party_id}/{card}"
        assert ask(url, "PUT", token, Authorization=f"Token {secret}").json["status_code"] == 1000
        done(f"{node_url}/v1/stations/{card}", "PUT", {"registration": "ACCEPTED", "connectors": {"1": point_id}})
        with connect(f"ws{node_url[4:]}/ocpp/{card}", subprotocols=["ocpp1.6"]) as link:
            _call(link, "BootNotification", chargePointVendor="Faisca", chargePointModel="F-22")
            started = _call(link, "StartTransaction", connectorId=1, idTag=card, meterStart=0, timestamp=now)
            assert started["idTagInfo"]["status"] == "Accepted"
            _call(link, "StopTransaction", transactionId=started["transactionId"], meterStop=5, timestamp=now)


def _call(link: Any, action: str, **payload: Any) -> Any:
    link.send(json.dumps([2, uuid4().hex, action, payload]))
    while (message := json.loads(link.recv(60)))[0] == 2:
        link.send(json.dumps([4, message[1], "NotImplemented", "", {}]))
    return message[2]


class _Handler(BaseHTTPRequestHandler):
    server: OutsideParty

    def do_GET(self) -> None:
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        envelope = {"status_code": 1000, "data": self.server.data_at(self.path)}
        if self.server.refuses and self.path == "/cdrs":
            envelope = {"status_code": 2001, "status_message": REFUSAL}
        self.server.received.append((self.path, self.headers["Authorization"], json.loads(content or "null")))
        body = json.dumps(envelope).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_GET  # noqa: N815 - the base class looks for these names

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def outside_party(party_id: str = "NOR") -> Iterator[OutsideParty]:
    with OutsideParty(party_id) as party:
        threading.Thread(target=party.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield party
        finally:
            party.shutdown()
