"""The pytest option ``--check-cpu-times``, which finds quick tests that are not quick.

A test's CPU time is compared with the mean of all tests in the run, so the result doesn't depend on the speed or the load
of the host. The time includes the test's fixtures, but not the processes that it starts.
"""

import time
from collections import Counter
from collections.abc import Generator
from statistics import fmean

import pytest

LISTED_FACTOR = 20
"""A test is listed if it takes this many times the mean. That is about a second on a Xeon of 2 GHz."""
LISTED_SHARE_MAX = 0.2
"""The run fails if the listed tests together take more than this share of its CPU time. No single test is judged, because
whichever test first needs a large library or a shared fixture pays for all the others."""


class CpuTimes:
    """A pytest plugin that measures in each worker, and judges in the process that collects the workers' reports."""

    def __init__(self) -> None:
        self._test_cpu_s: Counter[str] = Counter()
        self._phase_began_s = 0.0

    def pytest_runtest_logstart(self) -> None:
        self._phase_began_s = time.process_time()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        now_s = time.process_time()
        report.cpu_s = now_s - self._phase_began_s  # xdist passes on every attribute of a report
        self._phase_began_s = now_s
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._test_cpu_s[report.nodeid] += getattr(report, "cpu_s", 0.0)  # the report of a crashed worker has none

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        is_worker = hasattr(session.config, "workerinput")
        if not is_worker and session.exitstatus == pytest.ExitCode.OK and self._listed_share() > LISTED_SHARE_MAX:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section(f"tests that take over {LISTED_FACTOR} times the mean CPU time")
        for test, cpu_s in self._listed().items():
            terminalreporter.line(f"{cpu_s:.1f} s {test}")
        share = self._listed_share()
        terminalreporter.line(f"These tests take {share:.0%} of the CPU time; the limit is {LISTED_SHARE_MAX:.0%}.")
        if share > LISTED_SHARE_MAX:
            terminalreporter.line("FAILED: make them cheaper, or mark them as slow.", red=True)

    def _listed(self) -> dict[str, float]:
        """Return the CPU seconds of the tests that take too long, longest first."""
        mean_s = fmean(self._test_cpu_s.values() or [0])
        return {test: cpu_s for test, cpu_s in self._test_cpu_s.most_common() if cpu_s > LISTED_FACTOR * mean_s}

    def _listed_share(self) -> float:
        listed = self._listed()
        return sum(listed.values()) / self._test_cpu_s.total() if listed else 0.0


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--check-cpu-times", action="store_true", help="list the tests that take far more CPU time than the mean"
    )


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("--check-cpu-times"):
        config.pluginmanager.register(CpuTimes())
