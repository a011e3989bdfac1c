"""Drawn acts of an operator on a node's files lose no change in silence. ``FILE_SEEDS=N`` draws more."""

import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import urllib.request
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from random import Random

import pytest

from nodes.errors import RecargaError
from nodes.store.backup import back_up, restore
from nodes.store.check import check_database

pytestmark = pytest.mark.system

ACTS = ("move", "move log", "move backup over", "copy backup over", "copy old file over", "delete index", "restore")


class Service:
    """A node that may be started again after every step."""

    def __init__(self, data):
        self.data = data
        self.process = None
        self.acknowledged = []
        self.attempts = 0
        self.said = ""

    def start(self):
        command = [
            sys.executable,
            "-m",
            "nodes",
            "node",
            "--id",
            "server1",
            "--port",
            "0",
            "--json",
            "--data",
            self.data,
        ]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.url = json.loads(self.process.stdout.readline() or "{}").get("url")
        if self.url is None:
            self.end("wait")
        return self.url is not None

    def write(self):
        self.attempts += 1
        card = f"CARD{self.attempts}"
        with suppress(OSError, ValueError):
            headers = {"Content-Type": "application/json"}
            request = urllib.request.Request(
                f"{self.url}/v1/cards/{card}", b'{"driver_id": "ana"}', headers, method="PUT"
            )
            try:
                urllib.request.urlopen(request).close()
                self.acknowledged.append(card)
            except urllib.error.HTTPError as refusal:
                refusal.close()

    def end(self, how):
        if self.process is not None:
            if how == "kill":  # also the writer, which otherwise may just have the time to close the database
                self.process.send_signal(signal.SIGSTOP)
                with suppress(OSError):
                    for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
                        os.kill(int(child), signal.SIGKILL)
            getattr(self.process, how)()
            self.said = "".join(self.process.communicate())
            self.process = None


def cards_in(database):
    assert check_database(database, "server1").findings == []
    with closing(sqlite3.connect(f"file:{database}?mode=ro", uri=True)) as connection:
        return {card for (card,) in connection.execute("SELECT id FROM card")}


@pytest.fixture
def service(tmp_path):
    node = Service(tmp_path / "data")
    yield node
    node.end("kill")


@pytest.mark.parametrize("seed", range(int(os.environ.get("FILE_SEEDS", str(len(ACTS))))))
@pytest.mark.nightly_except("2", "3", "4")
def test_every_change_is_in_the_node_or_in_a_named_file(service, tmp_path, seed):
    rng = Random(seed)
    act = ACTS[seed % len(ACTS)]
    database, log, index = (service.data / f"server1.db{suffix}" for suffix in ("", "-wal", "-shm"))
    backup, old, away = (tmp_path / name for name in ("backup.db", "old.db", "away.db"))
    service.start()
    service.write()
    shutil.copy(database, old)
    back_up(database, backup)
    service.end("terminate")
    service.start()
    service.write()
    if rng.random() < 0.3:
        service.end("kill")

    shutil.copy(database, away)
    acts = {
        "move": lambda: database.replace(away),
        "move log": lambda: log.replace(away),
        "move backup over": lambda: shutil.copy(backup, tmp_path / "copy").replace(database),
        "copy backup over": lambda: shutil.copy(backup, database),
        "copy old file over": lambda: shutil.copy(old, database),
        "delete index": index.unlink,
        "restore": database.unlink,
    }
    acts[act]()
    for _ in range(rng.randint(1, 2)):
        if rng.random() < 0.7:
            service.write()
        service.end(rng.choice(("kill", "terminate")))
        with suppress(RecargaError):
            check_database(database, "server1")
        with suppress(RecargaError):
            back_up(database, tmp_path / f"{rng.random()}.db")
        if service.start():
            assert cards_in(database) >= set(service.acknowledged)
        else:
            assert log.name in service.said
    if "over" in act:
        assert database.read_bytes() in (backup.read_bytes(), old.read_bytes())

    if act == "restore":
        with backup.open("rb") as copy:
            restore(copy, database, datetime.now(UTC)).kept_log.replace(f"{away}-wal")
        assert service.start()
        assert (cards_in(database), cards_in(away) >= set(service.acknowledged)) == ({"CARD1"}, True)
    elif service.process is None:
        away.replace(log if act == "move log" else database)
        assert service.start(), service.said
        assert cards_in(database) >= set(service.acknowledged) >= {"CARD1", "CARD2"}


def test_a_node_starts_anew_once_the_named_log_is_moved_away(service, tmp_path):
    service.start()
    service.write()
    service.end("kill")
    (service.data / "server1.db").unlink()
    assert not service.start()
    (service.data / "server1.db-wal").replace(tmp_path / "log")
    assert service.start()
