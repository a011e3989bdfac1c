"""A node that its peer refuses says so, and the advice helps."""

from contextlib import AsyncExitStack

import pytest

from nodes.config import Limits
from nodes.store.backup import back_up
from tests.nodes.running import overlook_serving_process, running_node
from tests.support.waiting import until

pytestmark = pytest.mark.slow

QUICK = Limits(probe_interval_ms=50, anti_entropy_ms=50)


def conditions(client):
    return [found for source in client.node.condition_sources for found in source(0)]


@pytest.mark.parametrize("restarted", ["vale", "hill"])
async def test_a_tried_backup_opens_an_alert_that_a_restart_ends(tmp_path, caplog, restarted, monkeypatch):
    overlook_serving_process(monkeypatch)
    async with AsyncExitStack() as hills, AsyncExitStack() as vales:
        hill = await hills.enter_async_context(running_node(tmp_path, "hill", limits=QUICK))
        settings = {"limits": QUICK, "peers": {"hill": hill.node.url}}
        vale = await vales.enter_async_context(running_node(tmp_path, "vale", **settings))
        await vale.create("a")
        await until(lambda: hill.node.membership.met("vale") == 1)
        assert conditions(vale) == []
        (tmp_path / "drill").mkdir()
        back_up(tmp_path / "vale.db", tmp_path / "drill/vale.db")
        async with running_node(tmp_path / "drill", "vale", **settings):
            await until(lambda: hill.node.membership.met("vale") == 2)

        await until(lambda: conditions(vale))
        [found] = conditions(vale)
        assert (found.kind, found.subject, "restart" in found.details.fault) == ("node_cut_off", "vale", True)
        assert caplog.text.count(found.details.fault) == 1

        port = int({"hill": hill, "vale": vale}[restarted].node.url.rpartition(":")[2])
        if restarted == "vale":
            await vales.aclose()
            vale = await vales.enter_async_context(running_node(tmp_path, "vale", port=port, **settings))
        else:
            await hills.aclose()
            hill = await hills.enter_async_context(running_node(tmp_path, "hill", port=port, limits=QUICK))
            await until(lambda: vale.node.membership.prober.ping_soon("hill") or not conditions(vale))

        async def books():
            return (await hill.reserve(point_id="vale.a")).status == 201

        await until(books)
        assert conditions(vale) == []
