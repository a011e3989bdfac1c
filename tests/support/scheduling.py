"""The pytest plugin that decides how many workers there are, which tests share a worker, and in which order tests run."""

import os

import pytest

from sim.engine.processes.python import usable_cores
from tests.support.quick_files import QUICK
from tests.support.workers import available_memory_bytes, worker_count

_FIRST = (
    "tests/nodes/store/",
    "tests/nodes/features/stations/",
    "tests/recarga/",
    "tests/sim/audit/",
    "tests/nodes/contracts/",  # these tests mostly wait, so they run beside simulations, which never do
    "tests/nodes/features/ocpi/",
    "tests/sim/queueing/",  # in CI the first folders run beside the containers, which disturb no test in virtual time
    "tests/sim/scenario/schedules/",
    "tests/nodes/features/partners/",
    "tests/sim/measure/",
    "tests/sim/report/",
    "tests/sim/",
    "tests/nodes/web/",
    "tests/nodes/clients/",
    "tests/nodes/runtime/",
    "tests/repository/",
)
"""The folders whose files take longest. At the end of a run, the other workers would wait for these files."""
_LAST = "tests/nodes/domain/"
"""The tests of pure rules are short and never wait, so they keep all cores busy until the end."""
_WITH_POSTGRES = ("tests/nodes/store/", "tests/nodes/contracts/test_store", "tests/nodes/runtime/test_standby")
_MOSTLY_WAITING = (
    "tests/nodes/attacks/",
    "tests/nodes/clients/",
    "tests/nodes/cluster/",
    "tests/nodes/contracts/",
    "tests/nodes/features/drivers/",
    "tests/nodes/api/server/",
    "tests/nodes/runtime/",
)
"""The folders whose tests wait for sockets and timers. On two cores, one core is idle whenever two workers wait."""
_FEW_WORKERS = 3


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Give the tests the same order in all workers, which have imported the files in different orders."""
    items.sort(key=lambda item: _rank(item.nodeid.partition("::")[0]))


def _rank(file: str) -> tuple[bool, list[bool], str]:
    return file.startswith(_LAST), [not file.startswith(folder) for folder in _FIRST], file


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark the tests that ``--dist loadgroup`` gives to one worker."""
    file = item.nodeid.partition("::")[0]
    group = _group_of_quick(file) if item.config.getoption("markexpr") == QUICK else _group_by_fixtures(file)
    item.add_marker(pytest.mark.xdist_group(group))


def _group_of_quick(file: str) -> str:
    """Group the quick tests by folder, because they share late imports, compiled statements and schemas.

    Only one worker has to start a PostgreSQL server.
    """
    if file.startswith(_WITH_POSTGRES):
        return "postgres"
    if file.startswith(_MOSTLY_WAITING) and os.environ.get("PYTEST_XDIST_WORKER_COUNT") == str(_FEW_WORKERS):
        return "waiting"
    return file if file.startswith(_LAST) else file.rpartition("/")[0]


def _group_by_fixtures(file: str) -> str:
    """Group the tests of reports, which share the sample runs; and those of containers, which share the image and ports."""
    if file.startswith("tests/sim/report/"):
        return "reports"
    if file.startswith("tests/deploy/") and file != "tests/deploy/test_chart.py":
        return "containers"
    return file


def pytest_xdist_auto_num_workers() -> int:
    """Answer ``-n auto``."""
    return worker_count(usable_cores(), available_memory_bytes())
