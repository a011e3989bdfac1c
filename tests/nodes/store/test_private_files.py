"""Cards are credentials, so only their owner can read the files that hold them, whatever the umask is."""

import os
import stat
from datetime import UTC, datetime

import pytest

from nodes.features.history.archive_folder import Draft
from nodes.runtime.broker_acl.files import AccessFolder
from nodes.store.backup import back_up, restore
from tests.nodes.running import running_node

pytestmark = pytest.mark.writer_process


@pytest.fixture(autouse=True)
def generous_umask():
    former = os.umask(0)
    yield
    os.umask(former)


def modes(folder, pattern):
    return {path.name: stat.S_IMODE(path.stat().st_mode) for path in folder.rglob(pattern) if path.is_file()}


async def test_a_database_its_log_its_backup_and_the_restored_copy_are_private(tmp_path):
    async with running_node(tmp_path) as client:
        await client.create()
        back_up(tmp_path / "server1.db", tmp_path / "copy.db")
        assert modes(tmp_path, "*.db*") == dict.fromkeys(
            ("server1.db", "server1.db-wal", "server1.db-shm", "copy.db"), 0o600
        )
    assert modes(tmp_path, "*.witness") == {"server1.witness": 0o600}
    with (tmp_path / "copy.db").open("rb") as copy:
        restore(copy, tmp_path / "drill/server1.db", datetime.now(UTC))
    assert modes(tmp_path / "drill", "*.db*") == {"server1.db": 0o600}


@pytest.mark.parametrize(("before", "after"), [(0o644, 0o600), (0o666, 0o600), (0o640, 0o640)])
async def test_a_start_closes_a_database_that_everybody_can_read(tmp_path, before, after):
    async with running_node(tmp_path):
        pass
    (tmp_path / "server1.before-20270101.db").write_bytes(b"")
    for path in tmp_path.glob("*.db*"):
        path.chmod(before)
    async with running_node(tmp_path):
        found = modes(tmp_path, "*.db*")
    assert set(found.values()) == {after}


def test_an_archive_is_private(tmp_path):
    Draft(tmp_path / "events").create()
    assert modes(tmp_path, "*") == {"events": 0o600}


@pytest.mark.parametrize("in_volumes", [False, True])
def test_the_secrets_of_broker_and_programs_are_private_unless_volumes_keep_them_apart(tmp_path, in_volumes):
    AccessFolder(tmp_path, "recarga", in_volumes=not in_volumes).write_passwords(["server1"])
    folder = AccessFolder(tmp_path, "recarga", in_volumes=in_volumes)
    folder.write_passwords(["server1"])
    folder.write_token("prometheus", "a-token")
    shared = dict.fromkeys(("passwords", "rabbitmq.json", "erlang_cookie", "token"), 0o644 if in_volumes else 0o600)
    assert modes(tmp_path, "*") == {"password": 0o600, **shared}
