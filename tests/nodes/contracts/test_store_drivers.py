"""What every ``Store`` keeps of drivers."""

from dataclasses import replace
from pathlib import Path

import pytest

from nodes.domain.commands import CreatePoint, Reserve
from nodes.domain.drivers import DEVICE_S, DriverNotice, Invitation
from nodes.features.drivers.queries import load as load_drivers
from nodes.features.drivers.queries import look_up, sorted_names
from nodes.features.history.personal_data import export_driver
from nodes.node import LOADERS
from nodes.ports import Batch
from tests.nodes.contracts.author import NOW, SPEC, Author
from tests.nodes.contracts.playing import played
from tests.nodes.contracts.store_worlds import StoreWorld, store_world

HOUR = 3_600_000


@pytest.fixture(params=["sqlite", "postgres"])
def world(request: pytest.FixtureRequest, tmp_path: Path) -> StoreWorld:
    return store_world(request.param, request, tmp_path)


@pytest.mark.long_for("postgres")
@played
async def test_names_are_listed_once_and_what_has_expired_is_not_loaded(world: StoreWorld) -> None:
    store = world.new()
    later_ms = NOW + DEVICE_S * 1000
    author = Author(store, store.open(NOW, LOADERS))
    await author.write(CreatePoint(SPEC), NOW)
    for hour, name in enumerate(("rui", "Álvaro", "rui", "card:04A1"), 1):
        await author.write(Reserve(name, NOW + hour * HOUR, NOW + (hour + 1) * HOUR), NOW)
    names = await store.read_long(sorted_names, {"bia", "rui"})
    assert names == [("alvaro", "Álvaro"), ("bia", "bia"), ("rui", "rui")]
    assert (await store.read_long(look_up, ["Álvaro", "bia", "card:04A1", "rui"])).names == {"Álvaro", "rui"}
    events, _ = await store.read_long(export_driver, "rui", "journal", None, 9)
    assert [event["data"]["driver_id"] for event in events] == ["rui", "rui"]
    assert await store.read_long(export_driver, "rui", "idempotency_key", None, 9) == ([], None)

    unused = Invitation(
        id="a", role="driver", holder="rui", grants=None, created_ms=NOW, created_by=None,
        use_by_ms=NOW + HOUR, expires_ms=later_ms + 1,
    )  # fmt: skip
    used = replace(unused, id="b", used_ms=NOW, device="iPhone")
    block = DriverNotice(id="c", subject="driver:1", is_blocked=True, at_ms=NOW, nodes=("server1",), text="signed")
    batch = Batch()
    for record in (unused, used, block, replace(block, id="d", subject="device:1")):
        batch.register(record)
    await store.append(batch)
    await store.close()
    store = world.new()
    recovered = store.open(later_ms, LOADERS)
    await store.close()
    assert (recovered.loaded[load_drivers].invitations, recovered.loaded[load_drivers].notices) == (
        {"b": used},
        [block],
    )
