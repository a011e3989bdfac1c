"""A small npm registry on this machine."""

import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest


class Registry(HTTPServer):
    """Responds to each path in ``responses`` with the stored body, and to other paths with 404."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.responses: dict[str, bytes] = {}
        self.detours: list[tuple[int, str]] = []
        """The status and ``Location`` of the next responses, which come before those of ``responses``."""
        self.paths: list[str] = []
        self.last_authorization: str | None = None
        self.last_body = b""


class _Handler(BaseHTTPRequestHandler):
    server: Registry

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        self.server.last_authorization = self.headers["Authorization"]
        if self.server.detours:
            status, location = self.server.detours.pop(0)
            self.send_response(status)
            self.send_header("Location", location)
            self.end_headers()
            return
        self.send_response(200 if self.path in self.server.responses else 404)
        self.end_headers()
        self.wfile.write(self.server.responses.get(self.path, b""))

    def do_POST(self) -> None:
        self.server.last_body = self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def log_message(self, *_arguments: object) -> None:
        pass


@contextmanager
def npm_registry(tls: ssl.SSLContext | None = None) -> Iterator[Registry]:
    """Run a registry, and name it in ``NPM_CONFIG_REGISTRY``."""
    with Registry() as registry, pytest.MonkeyPatch.context() as patch:
        if tls is not None:
            registry.socket = tls.wrap_socket(registry.socket, server_side=True)
            registry.url = f"https://localhost:{registry.server_port}"
        patch.delenv("npm_config_registry", raising=False)
        patch.setenv("NPM_CONFIG_REGISTRY", registry.url)
        patch.setenv("no_proxy", "127.0.0.1,localhost")
        thread = threading.Thread(target=registry.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        try:
            yield registry
        finally:
            registry.shutdown()
            thread.join()
