"""A node on PostgreSQL opens the alert exactly if its database may have gone back, and repeats no id and no bill's number."""

import asyncio
import shutil
from contextlib import ExitStack, asynccontextmanager, suppress
from random import Random

import pytest
from sqlalchemy import make_url

from nodes.config import Limits
from nodes.store.postgres.election import Election
from nodes.store.witness import WitnessFile
from sim.worlds.postgres import Unavailable, postgres, replicated
from tests.nodes.running import running_node
from tests.nodes.runtime.standbys import PATIENT
from tests.nodes.store.ledger import Ledger
from tests.support.waiting import until, wait_until

pytestmark = pytest.mark.long

SMALL = {"shared_buffers": "32MB"}


def available(stack, servers):
    found = stack.enter_context(servers(**SMALL))
    if isinstance(found, Unavailable):
        pytest.skip(found.reason)
    return found


@pytest.fixture
def server():
    with ExitStack() as stack:
        yield available(stack, postgres)


@pytest.fixture
def pair():
    with ExitStack() as stack:
        yield available(stack, replicated)


def url_at(server):
    return make_url(f"postgresql+psycopg://bench@:{server.port}/node?host={server.directory}")


def cut_off(server):
    """End the node's sessions, so that the node can't close its database, as after a kill."""
    server.sql("select pg_terminate_backend(pid, 10000) from pg_stat_activity where datname = 'node'")


def as_bench(server, program, *arguments):
    return server.run(program, "-h", str(server.directory), "-p", str(server.port), "-U", "bench", *arguments)


class Site:
    """A server and a node's folder, and all that may happen to them between two runs."""

    def __init__(self, server, folder):
        self.server = server
        self.folder = folder
        self.ledger = Ledger()
        server.new_database("node")

    async def run(self, *, has_lost, is_killed, then="", story=None):
        async with running_node(self.folder, database=url_at(self.server)) as client:
            await self.ledger.check_start(client, has_lost=has_lost, story=story)
            if "dump" in then:
                as_bench(self.server, "pg_dump", "-f", "dump.sql", "node")
            if "base_backup" in then:
                as_bench(self.server, "pg_basebackup", "-D", "backup", "--checkpoint=fast", "--no-sync")
            await self.ledger.use(client, story=story)
            if is_killed:
                cut_off(self.server)

    def restart(self):
        pass

    def crash_server(self):
        self.server.crash()
        self.server.start(**SMALL)

    def lose_folder(self):
        shutil.rmtree(self.folder)

    def lose_folder_and_crash_server(self):
        self.lose_folder()
        self.crash_server()

    def drop_schema(self):
        self.server.sql("drop schema recarga_server1 cascade", "node")

    def restore_dump(self):
        self.drop_schema()
        as_bench(self.server, "psql", "-q", "-f", "dump.sql", "node")

    def start_base_backup(self):
        self.server.stop()
        shutil.rmtree(self.server.directory / "data")
        (self.server.directory / "backup").rename(self.server.directory / "data")
        self.server.start(**SMALL)

    def start_base_backup_and_lose_folder(self):
        self.lose_folder()
        self.start_base_backup()


ORDINARY = ["restart", "crash_server", "lose_folder"]
LOSSES = ["drop_schema", "restore_dump", "start_base_backup"]
STEPS = [
    *((is_killed, name, name in LOSSES) for is_killed in (False, True) for name in ORDINARY + LOSSES),
    (False, "lose_folder_and_crash_server", False),
]
"""Whether a run ends with a kill, what happens then, and whether that loses changes."""


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(1, 6))])
async def test_a_start_opens_the_alert_exactly_after_a_loss(server, tmp_path, seed):
    site = Site(server, tmp_path / "data")
    story = []
    has_lost = False
    group, part = divmod(seed, 2)
    steps = [(False, "start_base_backup_and_lose_folder", True), *Random(group).sample(STEPS, len(STEPS))[part::2]]
    for is_killed, name, loses in steps:
        await site.run(has_lost=has_lost, is_killed=is_killed, then=name, story=story)
        getattr(site, name)()
        story.append((is_killed, name))
        has_lost = loses
    await site.run(has_lost=has_lost, is_killed=False, story=story)


async def test_a_crash_of_the_server_under_a_running_node_is_no_restore(server, tmp_path):
    site = Site(server, tmp_path)
    async with running_node(tmp_path, database=url_at(server)) as client:
        await site.ledger.check_start(client, has_lost=False)
        site.crash_server()
    await site.run(has_lost=False, is_killed=False)


async def test_a_folder_that_cannot_be_written_gives_one_warning_and_leaves_two_proofs(server, tmp_path, caplog):
    (tmp_path / "file").touch()
    site = Site(server, tmp_path / "file" / "data")  # permissions don't stop root
    await site.run(has_lost=False, is_killed=True)
    assert caplog.text.count("server1.witness can't be written") == 1
    await site.run(has_lost=False, is_killed=False)
    site.crash_server()
    await site.run(has_lost=False, is_killed=True)
    site.crash_server()
    await site.run(has_lost=True, is_killed=False)  # nothing is lost, but nothing proves that


@asynccontextmanager
async def watching(url, folder, *, accepts_async_replica):
    """Have a standby's election, which waits for the serving process."""
    witness = WitnessFile(folder / "server1.witness")
    election = Election(url, "server1", Limits(), accepts_async_replica=accepts_async_replica, witness=witness)
    waiting = asyncio.create_task(election.win())
    await until(lambda: election.has_waited)
    yield witness
    waiting.cancel()
    with suppress(asyncio.CancelledError):
        await waiting
    witness.close()


@pytest.mark.parametrize("folder", ["serving", "standby"])
async def test_a_synchronous_failover_is_no_restore_for_either_process(pair, tmp_path, folder):
    pair.primary.new_database("node")
    url = url_at(pair.primary)
    ledger = Ledger()
    async with running_node(tmp_path / "serving", database=url, standby=True, limits=PATIENT) as client:
        async with watching(url, tmp_path / "standby", accepts_async_replica=False) as witness:
            await ledger.check_start(client, has_lost=False)
            await until(lambda: witness.position.last_bill == 1)
        await client.node.actor.journal.flushed()
        pair.servers[1].stop()  # so the replica lacks the node's stop, as after a kill
        await client.node.store.close()  # doesn't wait for the replica
    pair.primary.crash()
    pair.servers[1].start(**SMALL)
    pair.promote()
    wait_until(lambda: pair.primary.sql("select pg_is_in_recovery()") == "f")
    assert pair.primary.sql("select open_at is null from recarga_server1.node", "node") == "f"
    async with running_node(tmp_path / folder, database=url_at(pair.primary)) as client:
        await ledger.check_start(client, has_lost=False)


@pytest.mark.parametrize("is_lagging", [False, True])
async def test_an_asynchronous_failover_is_a_restore_if_it_loses_changes(pair, tmp_path, is_lagging):
    primary, replica = pair.servers
    primary.stop()
    primary.start(**SMALL, synchronous_standby_names="")
    primary.new_database("node")
    ledger = Ledger()
    async with running_node(tmp_path, database=url_at(primary), accepts_async_replica=True) as client:
        await ledger.check_start(client, has_lost=False)
        if not is_lagging:
            cut_off(primary)
        written = primary.sql("select pg_current_wal_flush_lsn()")
        await until(lambda: replica.sql(f"select pg_last_wal_replay_lsn() >= '{written}'") == "t")
        if is_lagging:
            replica.stop()
            await ledger.use(client)
        primary.crash()
    if is_lagging:
        replica.start(**SMALL)
    pair.promote()
    wait_until(lambda: replica.sql("select pg_is_in_recovery()") == "f")
    async with running_node(tmp_path, database=url_at(replica)) as client:
        await ledger.check_start(client, has_lost=is_lagging)


async def test_a_standby_is_no_witness_with_an_asynchronous_replica_and_a_takeover_needs_none(server, tmp_path):
    url = make_url(server.new_database("node"))
    ledger = Ledger()
    async with running_node(tmp_path / "serving", database=url, standby=True, limits=PATIENT) as client:
        async with watching(url, tmp_path / "standby", accepts_async_replica=True) as witness:
            await ledger.check_start(client, has_lost=False)
        assert witness.read() is None
        cut_off_writer = (
            "select pg_terminate_backend(pid, 10000) from pg_stat_activity where application_name like 'pid %'"
        )
        server.sql(cut_off_writer)
    assert server.sql("select open_at is null from recarga_server1.node", "node") == "f"
    async with running_node(tmp_path / "standby", database=url, standby=True, limits=PATIENT) as client:
        await ledger.check_start(client, has_lost=False)
