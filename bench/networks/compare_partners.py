"""What a bill between two companies costs their real nodes, after few and after many earlier bills of the month.

The earlier bills are copies of one real entry in each node's books. The measured bills come slowly and for over a minute, so
that their cost includes a comparison of totals.
"""

import json
import os
import sqlite3
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any

from bench.interleave import interleave, ratio
from bench.networks.real_network import wait_until
from bench.result import Options, Result, Row
from bench.servers import Server, ServerError, running
from sim.worlds.process import free_port

_HOME = "server1"
_OWNER = "server2"
_EARLIER_BILLS = (1_000, 100_000)
_MEASURED_BILLS = 20
_PAUSE_S = 3.2


class _Pair:
    """Two companies with a node each, and with keys of their own."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._ports = {_HOME: free_port(), _OWNER: free_port()}
        for node_id in self._ports:
            self._recarga("keys", "new", f"{node_id}.json", "--role", "node", "--sub", node_id)
            self._recarga("keys", "add", f"{node_id}.json", "--role", "operator", "--role", "driver", "--node", node_id)
            (folder / f"{node_id}.public.json").write_text(self._recarga("keys", "public", f"{node_id}.json"))
        for node_id, other in (_HOME, _OWNER), (_OWNER, _HOME):
            self._recarga("keys", "trust", f"{node_id}.json", f"{other}.public.json", "--node", other)
        self._tokens = {
            (node_id, role): self._recarga(
                "token", "--keys", f"{node_id}.json", "--role", role, "--node", node_id, "--sub", "ana"
            ).strip()
            for node_id in self._ports
            for role in ("operator", "driver")
        }

    def _recarga(self, *arguments: str) -> str:
        argv = [sys.executable, "-m", "sim", *arguments]
        return subprocess.run(argv, cwd=self._folder, check=True, capture_output=True, text=True).stdout

    def ask(self, node_id: str, role: str, method: str, path: str, body: object = None) -> Any:
        """Return the JSON of a response. Raises ``OSError`` unless the response is a success."""
        headers = {
            "Authorization": f"Bearer {self._tokens[node_id, role]}",
            "Content-Type": "application/json",
            "Idempotency-Key": os.urandom(8).hex(),
        }
        data = None if body is None else json.dumps(body).encode()
        url = f"http://127.0.0.1:{self._ports[node_id]}{path}"
        with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method), timeout=30) as response:
            return json.load(response)

    @contextmanager
    def serving(self) -> Iterator[list[Server]]:
        """Run both nodes, until each has met the other."""
        with ExitStack() as stack:
            servers = []
            for node_id, other in (_HOME, _OWNER), (_OWNER, _HOME):
                argv = [sys.executable, "-m", "nodes", "node", "--id", node_id, "--port", str(self._ports[node_id])]
                argv += ["--data", str(self._folder), "--auth-keys", str(self._folder / f"{node_id}.json")]
                argv += ["--peer", f"{other}=http://127.0.0.1:{self._ports[other]}"]
                servers.append(stack.enter_context(running(argv, self._ports[node_id])))
            wait_until("the nodes have met", lambda: all(map(self._has_met_other, self._ports)))
            yield servers

    def _has_met_other(self, node_id: str) -> bool:
        states = [node["state"] for node in self.ask(node_id, "operator", "GET", "/v1/nodes")["items"]]
        return states == ["ALIVE", "ALIVE"]

    def agree(self) -> None:
        """Make the agreement, and give the owner a point."""
        for node_id, other in (_HOME, _OWNER), (_OWNER, _HOME):
            self.ask(
                node_id, "operator", "PUT", f"/v1/partners/{other}", {"accept_drivers": True, "send_drivers": True}
            )
        point = {"id": "p1", "name": "Depot", "max_power_w": 22_000, "price_per_kwh_minor": 50, "currency": "EUR"}
        self.ask(_OWNER, "operator", "POST", "/v1/points", point)

    def charge(self) -> bool:
        """Let the home's driver charge at the owner's point, which makes one bill."""
        session = self.ask(_HOME, "driver", "POST", f"/v1/points/{_OWNER}.p1/start", {})
        self.ask(_OWNER, "operator", "POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": 20})
        return True

    def checked_bills(self) -> int:
        """Return the number of bills in the home's statement. Raises ``ServerError`` if the statement has a note."""
        statement = self.ask(_HOME, "operator", "GET", f"/v1/statements?partner={_OWNER}")
        if statement["notes"]:
            raise ServerError(f"the statement has notes: {statement['notes']}")
        return sum(total["bills"] for total in statement["payable"])

    def copy_entry(self, copies: int) -> None:
        """Add copies of the only entry to the books of both stopped nodes, as earlier bills of other drivers."""
        for node_id in self._ports:
            with closing(sqlite3.connect(self._folder / f"{node_id}.db")) as database, database:
                database.row_factory = sqlite3.Row
                (entry,) = map(dict, database.execute("SELECT * FROM partner_bill"))
                insert = f"INSERT INTO partner_bill VALUES ({', '.join(f':{name}' for name in entry)})"
                changes = (dict.fromkeys(("id", "bill_id", "contract_id"), f"earlier-{n}") for n in range(copies))
                database.executemany(insert, (entry | changed | {"sequence": 0} for changed in changes))


def run(options: Options) -> Result:
    """Measure both sizes of the books in turns."""
    turns = interleave({f"{bills:,}": partial(_cpu_ms_per_bill, bills) for bills in _EARLIER_BILLS}, options.rounds)
    few, many = turns.values()
    rows: list[Row] = [{"earlier bills": name, "CPU ms per bill": round(median(ms), 1)} for name, ms in turns.items()]
    ratios = [ratio("CPU time of a bill: after 100,000 bills / after 1,000 (aim at most 1.2)", many, few)]
    return Result(
        "A bill between partners", rows, ratios, ["both nodes with their writers, with the charge and idling"]
    )


def _cpu_ms_per_bill(earlier_bills: int) -> float:
    with TemporaryDirectory(prefix="recarga-partners-") as folder:
        pair = _Pair(Path(folder))
        with pair.serving():
            pair.agree()
            wait_until("the first charge", pair.charge)
            wait_until("the first bill", pair.checked_bills)
        pair.copy_entry(earlier_bills - 2)
        with pair.serving() as servers:
            wait_until("a charge that warms the nodes up", pair.charge)
            time.sleep(_PAUSE_S)
            pair.checked_bills()  # a node adds up its bills once after its start, and for each statement
            before_s = sum(server.cpu_s() for server in servers)
            for _ in range(_MEASURED_BILLS):
                pair.charge()
                time.sleep(_PAUSE_S)
            used_s = sum(server.cpu_s() for server in servers) - before_s
            if (bills := pair.checked_bills()) != earlier_bills + _MEASURED_BILLS:
                raise ServerError(f"the home has {bills:,} bills instead of {earlier_bills + _MEASURED_BILLS:,}")
    return 1000 * used_s / _MEASURED_BILLS
