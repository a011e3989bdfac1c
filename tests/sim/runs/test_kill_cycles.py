"""No acknowledged reservation is lost when a node is killed under load.

``RECARGA_KILL_CYCLES`` is the number of kills; ``make soak`` has 200.
"""

import asyncio
import os
from pathlib import Path

import pytest

from bench.postgres import Unavailable, postgres
from sim.audit import audit
from sim.audit.verdicts import Verdict
from sim.worlds.process import Child, ChildError
from tests.sim.planting import with_bug
from tests.sim.runs.kill_cycles import KillCycles

_ASKED = os.environ.get("RECARGA_KILL_CYCLES")
CYCLES = int(_ASKED or 5)
with_cycles = pytest.mark.parametrize(
    "cycles", [CYCLES] if _ASKED else [2, pytest.param(CYCLES, marks=pytest.mark.nightly)]
)
_CYCLE_S = 30
"""Two seconds suffice, but not on a busy machine."""


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(60 + CYCLES * _CYCLE_S)
@with_cycles
@pytest.mark.nightly_for("postgres")
@pytest.mark.parametrize("database", ["sqlite", "postgres"])
async def test_no_acknowledged_reservation_is_lost(
    database: str, cycles: int, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    """The node's API, its database and the audit agree on that."""
    url = None if database == "sqlite" else request.getfixturevalue("new_database")()
    soak = KillCycles(tmp_path / "run", cycles, seed=20260504, database_url=url)
    await _play_and_check(soak)


@pytest.mark.system
@pytest.mark.long
@pytest.mark.timeout(60 + CYCLES * _CYCLE_S)
@with_cycles
async def test_no_acknowledged_reservation_is_lost_when_the_database_server_dies(cycles: int, tmp_path: Path) -> None:
    """All processes of PostgreSQL are killed. The node then exits, because its memory is ahead of the disk."""
    with postgres(shared_buffers="32MB") as server:
        if isinstance(server, Unavailable):
            pytest.skip(server.reason)

        async def strike(node: Child) -> None:
            await asyncio.to_thread(server.crash)
            with pytest.raises(ChildError, match=r"(?s)ended unexpectedly with exit code 1.*the store failed"):
                async with asyncio.timeout(60):
                    await node.ended()
            await asyncio.to_thread(server.start)

        soak = KillCycles(tmp_path / "run", cycles, 20260505, server.new_database("soak"), strike)
        await _play_and_check(soak)


async def _play_and_check(soak: KillCycles) -> None:
    await soak.play()
    print(f"\n{soak.summary()}")
    ledger = soak.ledger
    assert ledger.acknowledged >= soak.cycles
    assert ledger.refused, "nobody competed for a window"
    assert ledger.unknown, "no request was under way at any kill"
    assert ledger.resolved == ledger.unknown
    assert soak.told == ledger.booked
    assert soak.stored() == ledger.booked, "the database holds what nobody was told of, or otherwise"
    verdicts = {name: result.verdict for name, result in audit(soak.folder).promises.items()}
    assert {verdicts[name] for name in ("P1", "P2", "P4", "P5", "P8")} == {Verdict.PASS}
    assert Verdict.FAIL not in verdicts.values()


@pytest.mark.system
async def test_a_node_that_answers_before_its_commit_is_detected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Shows that the tests above can fail."""
    for name, value in with_bug("reply-before-fsync").items():
        monkeypatch.setenv(name, value)
    soak = KillCycles(tmp_path / "run", cycles=1, seed=1)
    await soak.play()
    lost = soak.ledger.booked.keys() - soak.stored().keys()
    assert None in {soak.told[name] for name in lost}
    durability = audit(soak.folder).promises["P2"]
    assert durability.verdict is Verdict.FAIL
    found = {each.operations[0].response["id"] for each in durability.violations if each.check == "reservation-lost"}
    assert found
    assert found <= lost
