"""OCPI on a node that publishes all its points: a full push, and a full pull."""

import json
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import Request, urlopen

from bench.stalls.client import Client
from bench.stalls.full_node import UNPUBLISHED
from nodes.api.examples import BODIES

_SUCCESS = b'{"status_code": 1000}'
_PATIENCE_S = 600


@contextmanager
def _access_point(paths: set[str]) -> Iterator[str]:
    """Yield the address of a server that accepts everything, and notes its path."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_PUT(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            paths.add(self.path)
            self.send_response_only(200)
            self.send_header("Content-Length", str(len(_SUCCESS)))
            self.end_headers()
            self.wfile.write(_SUCCESS)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def _pull(url: str | None, token: str) -> int:
    """Read all pages of a list, and return how many objects they have."""
    count = 0
    while url:
        with urlopen(Request(url, headers={"Authorization": f"Token {token}"})) as response:
            count += len(json.load(response)["data"])
            url = response.headers.get("Link", "").partition(">")[0].removeprefix("<")
    return count


def play(client: Client) -> None:
    """Publish the largest location, and connect an access point."""
    evses = [{"point_id": f"server1.p{number}"} for number in range(int(UNPUBLISHED * client.share))]
    client.send("PUT", "/v1/company", BODIES["putCompany"])
    client.wait_until_idle()  # all points get the company's name, and are published again
    client.ask("putLocation", "PUT", "/v1/locations/large", BODIES["putLocation"] | {"evses": evses})
    client.ask("getLocation", "GET", "/v1/locations/large")
    client.ask("listLocations", "GET", "/v1/locations")
    paths: set[str] = set()
    with _access_point(paths) as origin:
        way = {"endpoints": {"locations": f"{origin}/locations"}, "token": "secret"}
        party = "/v1/partners/atlas"
        given = client.ask(
            "connectParty", "POST", f"{party}/ocpi", {"origins": [origin], "accept_drivers": False, **way}
        )
        url = given["versions_url"].replace("versions", "2.2.1/locations")
        client.measure("OCPI: the first request", lambda: _pull(f"{url}?offset=1000000", given["token"]))
        count = client.measure("OCPI: a full pull", lambda: _pull(url, given["token"]))

        def wait_for_all() -> None:
            until_s = time.monotonic() + _PATIENCE_S
            while len(paths) < count:
                assert time.monotonic() < until_s, f"{len(paths)} of {count} locations have arrived"
                time.sleep(0.1)

        client.measure("OCPI: a full push", wait_for_all)
        client.ask("repeatRefused", "POST", f"{party}/ocpi/repetitions")
        client.ask(
            "setHubClients", "PUT", f"{party}/ocpi/hub-clients", {"hub_clients": [f"DE-{n:03}" for n in range(999)]}
        )
        client.ask("renewCredentials", "POST", f"{party}/ocpi/renewals", status=422)
        client.send("DELETE", party)
