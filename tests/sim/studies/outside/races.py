"""Runs races against servers that are no nodes, and reads the report."""

import json
from pathlib import Path

from tests.sim.cli.commands import Said, recarga
from tests.sim.studies.outside.servers import serving

QUICK = ("--set", "race.points=4", "--set", "race.sync_s=0.8", "--set", "race.churn_s=0.2")


def targets(urls: list[str]) -> list[str]:
    return [word for url in urls for word in ("--target", url)]


def race(*servers, scenario: str = "seed_race", more: tuple[str, ...] = ()) -> Said:
    with serving(*servers) as urls:
        return recarga("run", scenario, *targets(urls), *QUICK, "--out", "out", *more)


def report() -> dict:
    return json.loads(Path("out/report.json").read_text())


def with_verdict(verdict: str) -> list[str]:
    return [check["promise"] for check in report()["checks"] if check["verdict"] == verdict]
