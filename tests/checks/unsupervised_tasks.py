"""``python -m tests.checks.unsupervised_tasks``: list the places where a node starts a task without its supervisor.

A comment ``# unsupervised: REASON`` allows the lines right below it, such as for a task that its own function awaits.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

_EXEMPT = ("nodes/util/supervisor.py", "nodes/runtime/broker_acl", "nodes/clients", "nodes/web")
"""The supervisor itself, and the programs that are no node."""
_START = re.compile(r"\b(create_task|ensure_future|run_coroutine_threadsafe)\b|\bTask\(")


def unsupervised_lines(source: str) -> Iterator[int]:
    """Yield the numbers of the lines that start a task, and have no comment with a reason."""
    is_allowed = False
    for number, line in enumerate(source.splitlines(), 1):
        if not _START.search(line):
            is_allowed = line.lstrip().startswith("# unsupervised: ")
        elif not is_allowed:
            yield number


def main() -> int:
    paths = [path for path in sorted(Path("nodes").rglob("*.py")) if not any(map(path.is_relative_to, _EXEMPT))]
    places = [f"{path}:{line}" for path in paths for line in unsupervised_lines(path.read_text(encoding="utf-8"))]
    for place in places:
        print(f"{place}: start the task through a Supervisor (nodes/util/supervisor.py)")
    return 1 if places else 0


if __name__ == "__main__":
    sys.exit(main())
