"""The pytest plugin that keeps workers from sending messages which a plain ``make test`` never shows.

For each test, a worker of xdist sends six messages. For a short test, they cost more than the test itself.
"""

from typing import Any

import pytest

from tests.quick_files import QUICK


def pytest_sessionstart(session: pytest.Session) -> None:
    """Filter a worker's messages, unless an option asks for the names or times of tests."""
    options = session.config.option
    shows_details = options.verbose > 0 or options.durations is not None or options.xmlpath or options.check_cpu_times
    if options.markexpr != QUICK or shows_details:
        return
    for plugin in session.config.pluginmanager.get_plugins():
        if type(plugin).__name__ == "WorkerInteractor":  # execnet runs a copy of xdist's module, with its own class
            _filter_messages(plugin)


def _filter_messages(worker: Any) -> None:
    send = worker.sendevent

    def send_if_shown(name: str, **content: Any) -> None:
        if _is_shown(name, content):
            send(name, **content)

    worker.sendevent = send_if_shown


def _is_shown(name: str, content: dict[str, Any]) -> bool:
    if name != "testreport":
        return name not in ("logstart", "logfinish")
    report = content["data"]
    return report["when"] == "call" or report["outcome"] != "passed" or bool(report["sections"])
