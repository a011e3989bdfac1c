"""The budget of all tests in CI. ``python -m tests.costs.budget FILE`` judges what ``pytest --costs FILE`` recorded."""

import json
import sys
from pathlib import Path

from tests.costs.work import POINTS

BUDGET_POINTS = 1_700
"""The most work that all tests of CI may do together. ``work.POINTS`` has the prices."""
_LISTED_TESTS = 20


def points_of(costs):
    return sum(price * costs[kind] for kind, price in POINTS.items())


def _line(name, costs):
    work = ", ".join(f"{kind}: {costs[kind]:,}" for kind in POINTS if costs[kind])
    return f"{points_of(costs):7.1f} points {costs['cpu_s']:7.1f} CPU s  {name} ({work})"


def judge(record, budget_points=BUDGET_POINTS):
    """Print the most expensive tests and the total, and return whether the total is within the budget."""
    tests = [json.loads(line) for line in record.read_text().splitlines()]
    for title, measure in (("points", points_of), ("CPU time on this host", lambda costs: costs["cpu_s"])):
        print(f"The most expensive tests by {title}:")
        for costs in sorted(tests, key=measure, reverse=True)[:_LISTED_TESTS]:
            print(_line(costs["test"], costs))
    total = {kind: sum(costs[kind] for costs in tests) for kind in (*POINTS, "cpu_s")}
    print(
        f"The budget is {budget_points:,} points, each roughly a CPU second of a fast core:\n{_line('all tests', total)}"
    )
    return points_of(total) <= budget_points


if __name__ == "__main__" and not judge(Path(sys.argv[1])):
    sys.exit("FAILED: the tests exceed their budget. Give tests smaller runs, or let tests share a run.")
