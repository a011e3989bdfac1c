"""The keeper warns of a node that stays absent, but not of a node that is still starting."""

import pytest

from nodes.runtime.broker_acl import sync
from nodes.util.http_sessions import direct_session
from tests.support import refusing


@pytest.mark.parametrize(("start_s", "warnings"), [(60, 0), (0, 1)])
async def test_an_absent_node_is_named_once_after_the_time_for_its_start(
    tmp_path, monkeypatch, caplog, start_s, warnings
):
    monkeypatch.setattr(sync, "_START_S", start_s)
    acl_sync = sync.AclSync(sync.AccessFolder(tmp_path, "recarga"), {"a": refusing.URL})
    async with direct_session() as session:
        for _ in range(2):
            await acl_sync._poll(session, "a", refusing.URL)
    assert caplog.text.count("cannot read its points") == warnings
