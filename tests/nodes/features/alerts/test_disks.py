"""The metrics of disks and of the database's size, and the alert of the archive's disk."""

import shutil
from pathlib import Path

import pytest
from sqlalchemy import make_url

from nodes.config import NodeConfig
from nodes.features.alerts.conditions import Disk
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from tests.nodes.features.stations.virtual_site import VirtualSite, play
from tests.support.waiting import until


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.long)])
async def test_metrics_show_what_is_known(tmp_path: Path, kind: str, request: pytest.FixtureRequest) -> None:
    url = None if kind == "sqlite" else make_url(request.getfixturevalue("new_database")())
    config = NodeConfig("server1", keep_history_s=30 * 86_400, archive=tmp_path / "not" / "yet")

    def size_on_disk():
        return 0 if url else sum((tmp_path / name).stat().st_size for name in ("server1.db", "server1.db-wal"))

    async with running(Settings(config, port=0, data=tmp_path, database=url)) as node:
        await until(lambda: "archive" in node.alerts.space.disks)
        while True:  # the archiver's first write may come at any moment after the start
            await node.actor.flushed()
            on_disk = size_on_disk()
            await node.alerts.space.measure(node.store, {})
            lines = node.metrics.text().decode().splitlines()
            if size_on_disk() == on_disk:
                break
    metrics = {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}
    total = shutil.disk_usage(tmp_path).total
    assert 0 < metrics['recarga_disk_free_bytes{folder="archive"}'] < total
    assert metrics.get('recarga_disk_size_bytes{folder="data"}') == (total if url is None else None)
    assert metrics["recarga_database_bytes"] == on_disk if url is None else metrics["recarga_database_bytes"] > 100_000


def test_an_archive_has_an_alert_of_its_own_only_on_another_disk(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        for device, subjects in ((1, ["server1"]), (2, ["server1", "server1/archive"])):
            place.node.alerts.space.disks = {"data": Disk(1, 100, 1), "archive": Disk(1, 100, device)}
            alerts = await place.node.alerts.read()
            assert [each["subject"] for each in alerts if each["kind"] == "disk_filling"] == subjects

    play(tmp_path, story)
