"""A pool on a Dask cluster."""

from contextlib import closing

import pytest

from sim.engine.processes.cluster_pool import cluster_pools
from sim.engine.processes.pool import Program
from tests.support.waiting import wait_until

distributed = pytest.importorskip("distributed", reason="distributed is not installed")


@pytest.mark.system
def test_a_pool_says_once_that_it_waits_when_the_last_worker_is_lost():
    warnings = []
    options = {"n_workers": 1, "processes": False, "protocol": "tcp", "host": "127.0.0.1", "dashboard_address": None}
    with (
        distributed.LocalCluster(**options) as cluster,
        cluster_pools(cluster.scheduler_address.replace("tcp:", "dask:"), warnings.extend) as (new_pool, _),
        closing(new_pool(Program(__name__))) as pool,
    ):
        assert pool.wait(0.01) is None
        assert warnings == []
        cluster.scale(0)
        wait_until(lambda: pool.wait(0.01) or warnings)
        pool.wait(0.01)
    (warning,) = warnings
    assert "waiting until a worker joins" in warning
