"""The run's side of the live view. Another process serves the page, so that no page makes the load generator late."""

import os
import socket
import subprocess
import sys
import webbrowser
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from secrets import token_urlsafe
from threading import Thread
from typing import Any

import orjson

from sim.engine.processes.python import child_environment, module_command
from sim.runs.progress import Progress
from sim.runs.run_folder import RunFolder
from sim.runs.spectator import Order, WatchedNetwork

_END_S = 20.0
"""Time that the server has for handing the report to the open pages."""


class LiveView:
    """A ``Spectator`` whose page is served by ``sim.report.watch.server``, on loopback and below a secret path.

    Both processes exchange lines of JSON. The server gets the secret, the network, the progress, the responses to
    orders and at last the verdict on standard input. The server writes orders to standard output, and ends when its
    input ends.
    """

    def __init__(
        self, folder: RunFolder, on_ready: Callable[[str], None], read_result: Callable[[], dict[str, Any]]
    ) -> None:
        """Start the server. ``on_ready`` is called with the page's address when the run begins.

        ``read_result`` is called at the end, and returns the last message: the report's ``verdict`` and ``totals``.
        """
        self._read_result = read_result
        self._folder = folder
        self._on_ready = on_ready
        self._redirection = folder.path / ".watch.html"
        self._secret = token_urlsafe(16)
        self._has_begun = False
        self._outbox: SimpleQueue[bytes] = SimpleQueue()
        self._orders: SimpleQueue[Order] = SimpleQueue()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self._url = f"http://127.0.0.1:{listener.getsockname()[1]}/{self._secret}/"
            self._process = subprocess.Popen(  # noqa: S603 - our own module
                module_command("sim.report.watch.server", str(listener.fileno())),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                pass_fds=[listener.fileno()],
                env=child_environment(),
                start_new_session=True,  # the page outlives Ctrl-C, and so can lead to the report
            )
        Thread(target=self._write_messages, daemon=True).start()
        Thread(target=self._read_orders, daemon=True).start()

    def begin(self, network: WatchedNetwork) -> None:
        """Describe the network to the server, and show the page."""
        self._has_begun = True
        self._send(
            secret=self._secret,
            folder=str(self._folder.path.absolute()),
            locations={point.id: (point.place.lat, point.place.lon) for point in network.points},
            no_show_ms={point.id: point.term_ms("no_show_s") for point in network.points},
            urls=network.urls,
            headers=network.headers,
            breakable=network.breakable,
        )
        self._on_ready(self._url)
        # All users of the machine can read a browser's command line, so the browser gets the secret from a file.
        self._redirection.touch(0o600)
        self._redirection.write_text(f'<meta http-equiv="refresh" content="0; url={self._url}">', encoding="ascii")
        open_in_browser(self._redirection)

    def show(self, progress: Progress) -> None:
        """Pass on the run's progress."""
        if self._has_begun:
            self._send(phase=progress.phase, elapsed_s=progress.elapsed_s, left_s=progress.left_s)

    def take_orders(self) -> list[Order]:
        """Return the orders since the last call."""
        return [self._orders.get() for _ in range(self._orders.qsize())]

    def respond(self, order: Order, refusal: str | None) -> None:
        """Pass on that an order has begun, or why the run has refused the order."""
        self._send(order=order.number, refusal=refusal)

    def close(self) -> None:
        """Pass on the verdict, let the open pages fetch the report, and end the server."""
        self._redirection.unlink(missing_ok=True)
        try:
            if self._has_begun:
                self._send(**self._read_result())
            self._outbox.put(b"")
            with suppress(subprocess.TimeoutExpired):
                self._process.wait(_END_S)
        finally:
            self._process.kill()
            self._process.wait()

    def _send(self, **message: Any) -> None:
        self._outbox.put(orjson.dumps(message, option=orjson.OPT_APPEND_NEWLINE))

    def _write_messages(self) -> None:
        assert self._process.stdin is not None
        with suppress(BrokenPipeError), self._process.stdin as pipe:  # the run goes on without its view
            while message := self._outbox.get():
                pipe.write(message)
                pipe.flush()

    def _read_orders(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as pipe:
            for line in pipe:
                self._orders.put(Order(**orjson.loads(line)))


def open_in_browser(page: Path, fragment: str = "") -> None:
    """Open a file in the user's browser, if there is a terminal and a display."""
    has_display = sys.platform == "darwin" or os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY")
    if has_display and sys.stdout.isatty():
        Thread(target=webbrowser.open, args=[page.absolute().as_uri() + fragment]).start()  # some browsers block
