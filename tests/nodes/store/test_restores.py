"""A node on SQLite opens the alert exactly if its database has gone back, and repeats no id and no bill's number.

A copy of a running node's folder is what a kill leaves.
"""

import shutil
import sqlite3
from contextlib import AsyncExitStack, closing
from datetime import UTC, datetime
from itertools import count
from random import Random

import pytest

from nodes.config import Limits
from nodes.domain.ids import ID_EPOCHS, is_reservation_id, reservation_id
from nodes.store.backup import back_up, restore
from nodes.store.check import check_database
from sim.worlds.process import free_port
from tests.nodes.running import running_node
from tests.nodes.store.ledger import Ledger, restore_alerts
from tests.nodes.store.older_databases import write_older
from tests.support.waiting import until

pytestmark = [pytest.mark.writer_process, pytest.mark.slow]

DATABASE = "server1.db"
WITNESS = "server1.witness"


class Machine:
    """A node's folder, older copies, and all that may happen to the folder between two runs."""

    def __init__(self, root, rng):
        self.rng = rng
        self.ledger = Ledger()
        self._places = (root / str(number) for number in count())
        self.folder = next(self._places)
        self.old_folders = []
        """Copies that lack a change: of a running node, or of a stopped node that has run again."""
        self.old_backups = []
        self._stopped = None
        self._synced_witness = b""

    async def run(self, *, has_lost, is_killed, story):
        async with running_node(self.folder) as client:
            self._synced_witness = (self.folder / WITNESS).read_bytes()
            await self.ledger.check_start(client, has_lost=has_lost, story=story)
            self.old_folders += filter(None, [self._copy(), self._stopped])
            self.old_backups.append(next(self._places))
            back_up(self.folder / DATABASE, self.old_backups[-1])
            await self.ledger.use(client, story=story)
            await client.node.actor.journal.flushed()
            if is_killed:
                self.folder = self._copy()
        self._stopped = self._copy()

    def _copy(self):
        return shutil.copytree(self.folder, next(self._places))

    def _delete(self, pattern):
        for path in self.folder.glob(pattern):
            path.unlink()

    def restart(self):
        pass

    def move_folder(self):
        self.folder = self.folder.rename(next(self._places))

    def lose_power(self):
        """Drop what wasn't synced: the witness's notes since the start, and the log's index."""
        (self.folder / WITNESS).write_bytes(self._synced_witness)
        self._delete("*-shm")

    def read_with_sqlite(self):
        with closing(sqlite3.connect(self.folder / DATABASE)) as connection:
            connection.execute("SELECT * FROM node").fetchall()

    def leave_files_of_0_16(self):
        for name in ("server1.start", "server1.db-stamp"):
            (self.folder / name).write_bytes(self.rng.choice([b"", b"1 99\n"]))

    def damage_witness(self):
        (self.folder / WITNESS).write_bytes(self.rng.randbytes(self.rng.choice([0, 130])))

    def move_database_alone(self):
        self._delete("*-*")
        self._delete(WITNESS)

    def delete_database(self):
        self._delete(f"{DATABASE}*")

    def lose_log(self):
        self._delete(f"{DATABASE}-*")

    def copy_old_files(self):
        self.delete_database()
        for path in self.rng.choice(self.old_folders).glob(f"{DATABASE}*"):
            shutil.copy(path, self.folder)

    def copy_backup(self):
        self.delete_database()
        shutil.copy(self.rng.choice(self.old_backups), self.folder / DATABASE)

    def restore_backup(self):
        with self.rng.choice(self.old_backups).open("rb") as backup:
            restore(backup, self.folder / DATABASE, datetime.now(UTC), discards_newer=True)

    def restore_after_deletion(self):
        self.delete_database()
        self.restore_backup()

    def restore_into_new_folder(self):
        self.folder = next(self._places)
        self.restore_backup()


ORDINARY = ["restart", "move_folder", "lose_power", "read_with_sqlite", "leave_files_of_0_16"]
LOSSES = ["delete_database", "copy_old_files", "copy_backup", "restore_backup", "restore_after_deletion"]
STEPS = [
    *((is_killed, name, name in LOSSES) for is_killed in (False, True) for name in ORDINARY + LOSSES),
    (False, "damage_witness", False),
    (False, "move_database_alone", False),
    (True, "lose_log", True),
]
"""Whether a run ends with a kill, what then happens to the folder, and whether that loses changes."""
FIRST_STEPS = [(True, "move_database_alone", True), (False, "restore_into_new_folder", True)]
"""Losses that take the witness along. Only a witness knows which numbers an earlier, lost restore has skipped."""
QUICK_SEEDS = 4


def drawn_steps(seed):
    """Return a sequence of steps. Each group of ``QUICK_SEEDS`` seeds takes every step once."""
    group, part = divmod(seed, QUICK_SEEDS)
    return FIRST_STEPS[part : part + 1] + Random(group).sample(STEPS, len(STEPS))[part::QUICK_SEEDS]


@pytest.mark.parametrize(
    "seed", [*range(QUICK_SEEDS), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(QUICK_SEEDS, 40))]
)
@pytest.mark.nightly_except("0", "1")
async def test_a_start_opens_the_alert_exactly_after_a_loss(tmp_path, seed):
    machine = Machine(tmp_path, Random(seed))
    story = []
    has_lost = False
    for is_killed, name, loses in drawn_steps(seed):
        await machine.run(has_lost=has_lost, is_killed=is_killed, story=story)
        getattr(machine, name)()
        story.append((is_killed, name))
        has_lost = loses
    await machine.run(has_lost=has_lost, is_killed=False, story=story)
    assert not check_database(machine.folder / DATABASE, None).findings


def restores(folder):
    with closing(sqlite3.connect(folder / DATABASE)) as connection:
        return connection.execute("SELECT backup_ms, last_issued_bill FROM restore").fetchall()


def test_drawn_numbers_fit_the_ids_of_earlier_versions_and_are_above_their_numbers():
    assert ID_EPOCHS[0] > 2**32 + 10**8
    assert is_reservation_id(reservation_id("a.b", ID_EPOCHS[-1], 1))


async def test_the_command_records_one_restore_and_skips_only_the_lost_bills(tmp_path):
    machine = Machine(tmp_path, Random(0))
    await machine.run(has_lost=False, is_killed=False, story=None)
    machine.restore_backup()
    await machine.run(has_lost=True, is_killed=False, story=None)
    assert machine.ledger.numbers == [1, 2, 3, 4]
    assert len(restores(machine.folder)) == 1


async def test_the_alert_about_a_deleted_database_names_that_databases_first_start(tmp_path):
    async with running_node(tmp_path):
        pass
    with closing(sqlite3.connect(tmp_path / DATABASE)) as connection:
        (created_ms,) = connection.execute("SELECT created_ms FROM node").fetchone()
    (tmp_path / DATABASE).unlink()
    async with running_node(tmp_path) as client:
        (alert,) = await restore_alerts(client)
    assert f"{datetime.fromtimestamp(created_ms / 1000, UTC):%Y-%m-%d %H:%M:%S}" in str(alert)
    assert restores(tmp_path) == [(created_ms, 10_000)]


async def test_an_upgrade_from_a_killed_0_16_is_no_restore(tmp_path):
    old = tmp_path / "old"
    old.mkdir()
    write_older(old, 33)
    with closing(sqlite3.connect(old / DATABASE, isolation_level=None)) as connection:
        connection.execute("PRAGMA journal_mode = WAL")
        connection.execute("UPDATE node SET epoch = epoch + 1")
        (old / "server1.start").write_text("1 9\n")
        (old / "server1.db-stamp").write_bytes(b"1234")
        killed = shutil.copytree(old, tmp_path / "killed")
    before = restores(old)
    async with running_node(killed) as client:
        assert await restore_alerts(client) == []
    assert restores(killed) == before


async def test_a_node_stops_at_once_while_another_program_has_the_write_lock_and_the_witness_vouches(tmp_path):
    ledger = Ledger()
    async with AsyncExitStack() as after_the_node, running_node(tmp_path) as client:
        await ledger.check_start(client, has_lost=False)
        other = after_the_node.enter_context(closing(sqlite3.connect(tmp_path / DATABASE, isolation_level=None)))
        await client.node.actor.journal.flushed()
        other.execute("BEGIN IMMEDIATE")
        client.node.actor.journal.waits_for_lock = False
        began = datetime.now(UTC)
        await client.node.store.close()
        assert (datetime.now(UTC) - began).total_seconds() < 4.5  # the wait for a lock takes 5 s
    async with running_node(tmp_path) as client:
        await ledger.check_start(client, has_lost=False)


class Pair:
    """Starts ``server1`` and ``server2``, which know each other's addresses."""

    def __init__(self, root):
        self._root = root
        self._ports = {"server1": free_port(), "server2": free_port()}

    def run(self, node_id):
        peers = {other: f"http://127.0.0.1:{port}" for other, port in self._ports.items() if other != node_id}
        limits = Limits(attest_events=1, fork_check_ms=30_000)
        return running_node(self._root / node_id, node_id, port=self._ports[node_id], peers=peers, limits=limits)

    async def use_until_remembered(self, peer, ledger):
        async with self.run("server1") as client:
            await ledger.check_start(client, has_lost=False)
            await until(lambda: peer.node.view.nodes["server1"].attested[1] > 0)


@pytest.mark.parametrize("forked_starts", [1, 3])
async def test_accepting_the_loss_of_a_folder_as_the_log_advises_is_one_restore(tmp_path, caplog, forked_starts):
    pair = Pair(tmp_path)
    ledger = Ledger()
    async with pair.run("server2") as peer:
        await pair.use_until_remembered(peer, ledger)
        shutil.rmtree(tmp_path / "server1")
        for _ in range(forked_starts):
            async with pair.run("server1") as client:
                assert client.node.forked
                await until(lambda: restores(tmp_path / "server1"))
    assert "restart the other nodes, and then this node" in caplog.text
    async with pair.run("server2"), pair.run("server1") as client:
        await ledger.check_start(client, has_lost=True)
        assert client.node.actor.journal.restored_ms
    assert len(restores(tmp_path / "server1")) == 1


async def test_a_deliberate_fresh_start_as_the_guide_describes_it_is_no_restore(tmp_path):
    pair = Pair(tmp_path)
    old = Ledger()
    async with pair.run("server2") as peer:
        await pair.use_until_remembered(peer, old)
    for name in (DATABASE, WITNESS):
        (tmp_path / "server1" / name).unlink()
    new = Ledger()
    new.ids = old.ids
    async with pair.run("server2"), pair.run("server1") as client:
        await new.check_start(client, has_lost=False)
