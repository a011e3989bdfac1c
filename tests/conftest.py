"""What holds for all tests."""

import gc
import inspect
import itertools
import os
import re
import shutil
import signal
import tempfile
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack
from functools import cache
from pathlib import Path
from random import Random
from types import ModuleType
from zlib import crc32

import hypothesis.strategies
import pytest

from bench.postgres import Postgres, Unavailable, postgres
from tests.support.quick_files import QUICK, has_only_slow_tests

_MAY_SKIP = (
    "does not apply",
    "not allowed here",
    "no Docker engine",
    "no Kubernetes programs",
    "names no folder of ACN-Data",
)
"""What a test may be skipped for even in CI: the reason has one of these texts. ``.ci/run`` fails without an engine where it
could have one."""

_OF_TESTS = re.compile(
    r"ACN_DATA|ALL_INSTALLED|DRAWN_DAYS|COVERAGE_SWEEPS|DRAWN_SITES|KILL_CYCLES|LONG|QUEUEING_VEHICLES"
    r"|FALSIFICATIONS|REPORT_OPERATIONS|SUBNET|DUO_NETWORK|IPV.*|.*_IMAGE"
)
"""The variables that configure the tests themselves, without the prefix ``RECARGA_``."""

_MEMORY_FOLDER = Path("/dev/shm")
_MEMORY_FOLDER_BYTES_MIN = 4_000_000_000
"""Room for the PostgreSQL servers of all workers. A container's folder has only 64 MB by default."""


# Property tests try the same examples in every run, and none fails because the machine is busy.
hypothesis.settings.register_profile("recarga", derandomize=True, deadline=None)
hypothesis.settings.load_profile("recarga")

# The shell may be set up for real nodes. No test may inherit their database, keys, addresses or tokens.
for _name in list(os.environ):
    if _name.startswith("RECARGA_") and not _OF_TESTS.fullmatch(_name.removeprefix("RECARGA_")):
        del os.environ[_name]

# Tests call make, which would take over the options and variables of the make that started them, as in ``make -C DIR test``.
for _name in ("MAKEFLAGS", "MAKELEVEL", "MFLAGS"):
    os.environ.pop(_name, None)

# With Python's own thresholds a worker spends a quarter of its time on searching modules and test items for garbage.
gc.set_threshold(50_000, 20, 20)
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # NumPy's idle threads would spin on the other workers' cores
os.environ.setdefault("TEXTUAL_ANIMATIONS", "none")  # Textual's pilot waits for them after each key


def pytest_configure(config: pytest.Config) -> None:
    """Let Ctrl-C reach the processes that tests start. A shell makes programs in the background (``make test &``) ignore it."""
    for kind in ("long", "nightly"):
        config.addinivalue_line("markers", f"{kind}_for(*ids): the cases with one of these parameter ids are {kind}")
        config.addinivalue_line("markers", f"{kind}_except(*ids): the cases without any of these ids are {kind}")
    config.addinivalue_line("markers", "nightly_but_one_in(n): of many similar cases, CI runs about one in n")
    config.addinivalue_line("markers", "browser: may open pages in Chromium; set by tests/conftest.py")
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    # The tests write gigabytes of small databases. They fit into memory if each is removed at once.
    if config.getini("tmp_path_retention_policy") == "failed" and _has_memory_folder():
        os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", str(_MEMORY_FOLDER))


def _has_memory_folder() -> bool:
    """Whether this machine has a large file system in memory, from which the tests' scripts may also run."""
    if not os.access(_MEMORY_FOLDER, os.W_OK) or os.statvfs(_MEMORY_FOLDER).f_flag & os.ST_NOEXEC:
        return False
    return shutil.disk_usage(_MEMORY_FOLDER).free > _MEMORY_FOLDER_BYTES_MIN


@cache
def _imports_chromium(module: ModuleType) -> bool:
    functions = filter(inspect.isfunction, vars(module).values())
    return any(function.__module__ == "tests.sim.report.chromium" for function in functions)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark the tests with a browser, and the cases that repeat others with a further seed or adapter. Nightly ones are long."""
    if isinstance(item, pytest.Function) and ("chromium" in item.fixturenames or _imports_chromium(item.module)):
        item.add_marker(pytest.mark.browser)
    ids = f"-{item.name.partition('[')[2].removesuffix(']')}-"
    for kind in ("long", "nightly"):
        for name, is_marked_if_named in ((f"{kind}_for", True), (f"{kind}_except", False)):
            for marker in item.iter_markers(name):
                if any(f"-{each}-" in ids for each in marker.args) == is_marked_if_named:
                    item.add_marker(kind)
    if (sample := item.get_closest_marker("nightly_but_one_in")) and crc32(ids.encode()) % sample.args[0]:
        item.add_marker("nightly")
    if item.get_closest_marker("nightly"):
        item.add_marker("long")


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Exclude modules and test items from garbage collection, while they are created and afterwards."""
    # Hypothesis searches all objects for the references to its random generator on the first use, and misses frozen ones.
    hypothesis.given(hypothesis.strategies.none())(lambda _: None)()
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Don't import a file for ``make test`` if all tests of the file would be deselected."""
    if config.getoption("markexpr") != QUICK or not collection_path.match("test_*.py"):
        return None
    return has_only_slow_tests(collection_path.read_text(encoding="utf-8")) or None


@pytest.fixture(scope="module", autouse=True)
def _collected_garbage() -> Iterator[None]:
    """Collect each file's garbage. It would add up to a pause of seconds in some later test, and leaks would be reported there."""
    yield
    gc.collect()
    gc.freeze()


def _fail_if_skipped[Report: (pytest.TestReport, pytest.CollectReport)](report: Report) -> Report:
    """Where everything is installed (``RECARGA_ALL_INSTALLED``, set in CI), a skipped test is a failure."""
    reason = str(report.longrepr)
    if os.environ.get("RECARGA_ALL_INSTALLED") and report.skipped and not any(each in reason for each in _MAY_SKIP):
        report.outcome = "failed"
        report.longrepr = f"skipped where everything is installed: {reason}"
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Look at each test and its fixtures."""
    return _fail_if_skipped((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Look at each folder and module: ``pytest.importorskip`` may skip all tests of a module."""
    report = yield
    if isinstance(collector, pytest.Directory) and report.passed:
        _share_first_imports(report.result)
    return _fail_if_skipped(report)


def _share_first_imports(entries: list[pytest.Item | pytest.Collector]) -> None:
    """Let each worker import the files of a folder in another order.

    Every worker imports all test files. On a fresh clone pytest must first rewrite their assertions, which takes four times
    as long as the import. In different orders, each file is rewritten by one worker, and the others find it in the cache.
    """
    if worker := os.environ.get("PYTEST_XDIST_WORKER"):
        Random(worker).shuffle(entries)


@pytest.fixture
def sweeps_in_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Play replications in this process. For tests of what sweeps report: starting a worker takes longer than their runs."""
    from sim.studies.experiments import one_replication, sweeping
    from tests.sim.studies.experiments.made import MadePool

    monkeypatch.setattr(sweeping, "LocalPool", lambda _program: MadePool(one_replication.play))


@pytest.fixture(scope="session")
def postgres_server() -> Iterator[Postgres]:
    """A PostgreSQL that all tests share, each with databases of its own. Its files are in memory if there is room."""
    with ExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            # Nodes refuse a server without fsync, and creating their tables waits for the disk a hundred times.
            if _has_memory_folder():
                patch.setattr(tempfile, "tempdir", str(_MEMORY_FOLDER))
            server = stack.enter_context(postgres(shared_buffers="32MB", max_wal_size="128MB"))
        if isinstance(server, Unavailable):
            pytest.skip(server.reason)
        yield server


@pytest.fixture
def new_database(postgres_server: Postgres) -> Iterator[Callable[[], str]]:
    """Makes empty databases, which are gone after the test, and returns the URL of each."""
    made: list[str] = []

    def make() -> str:
        made.append(f"test_{next(_serial)}")
        return postgres_server.new_database(made[-1])

    yield make
    for name in made:
        postgres_server.sql(f"drop database {name} with (force)")


_serial = itertools.count(1)
