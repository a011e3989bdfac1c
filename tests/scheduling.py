"""The pytest plugin that decides how many workers there are, which tests share a worker, and in which order tests run."""

from typing import Any

import pytest
from xdist.scheduler import LoadFileScheduling

from sim.processes.python import usable_cores
from tests.quick_files import QUICK
from tests.workers import available_memory_bytes, worker_count

_FIRST = (
    "tests/nodes/store/",
    "tests/recarga/",
    "tests/sim/",
    "tests/nodes/web/",
    "tests/nodes/clients/",
    "tests/nodes/runtime/",
    "tests/test_",
)
"""The folders whose files take longest. At the end of a run, the other workers would wait for these files."""
_LAST = "tests/nodes/domain/"
"""The tests of pure rules are short and never wait, so they keep all cores busy until the end."""
_SHARED = {
    "the sample runs": ("tests/sim/report/",),
    "the image and fixed ports": ("tests/deploy/",),
}
"""The tests that run in one worker, by what they share."""
_SHARED_BY_QUICK_TESTS = {
    "a PostgreSQL server": (
        "tests/nodes/store/",
        "tests/nodes/contracts/test_store",
        "tests/nodes/runtime/test_standby",
    ),
    "the import of pandas": ("tests/recarga/",),
}
"""Further such tests. The slow tests of these folders take too long for one worker."""
_WITHOUT_CONTAINERS = "tests/deploy/test_chart.py"


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Give the tests the same order in all workers, which have imported the files in different orders."""
    items.sort(key=lambda item: _rank(item.nodeid.partition("::")[0]))


def _rank(file: str) -> tuple[bool, list[bool], str]:
    return file.startswith(_LAST), [not file.startswith(folder) for folder in _FIRST], file


class _ByFixtures(LoadFileScheduling):
    """Gives all files that share something expensive to one worker."""

    def _split_scope(self, nodeid: str) -> str:
        file = super()._split_scope(nodeid)
        groups = _SHARED | _SHARED_BY_QUICK_TESTS if self.config.getoption("markexpr") == QUICK else _SHARED
        for shared, paths in groups.items():
            if file.startswith(paths) and file != _WITHOUT_CONTAINERS:
                return shared
        return file


def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> LoadFileScheduling | None:
    """Refine ``--dist loadfile``."""
    return _ByFixtures(config, log) if config.getvalue("dist") == "loadfile" else None


def pytest_xdist_auto_num_workers() -> int:
    """Answer ``-n auto``."""
    return worker_count(usable_cores(), available_memory_bytes())
