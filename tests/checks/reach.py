"""``make reach``: lists the core's branches that the explorations don't take, and the audit's rules that judge nothing.

No audit can find a bug in code that no seed runs, and a rule that has judged no case hasn't passed. Both are measured with
coverage.py. ``reach_accepted.txt`` has the rules that need not judge, with the reasons.
"""

import argparse
import json
import linecache
import multiprocessing
import os
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

from coverage import Coverage

from tests.checks.reach_rules import Rules

ROOT = Path(__file__).parents[2]
AUDIT = ROOT / "sim" / "audit"
ACCEPTED = Path(__file__).with_name("reach_accepted.txt")
CORE = ("actors/*", "store/journal.py", "core/dispatcher.py", "cluster/*", "features/trips/*")
REAL_ADAPTERS = (
    "gossip/broker_*",
    "gossip/embedded_broker.py",
    "gossip/mqtt.py",
    "gossip/paho.py",
    "peers/http_peers.py",
)
"""Files of ``nodes/cluster`` that use sockets, and so never run in virtual time."""


OTHER_EXPLORATIONS = (
    "exploration",
    "trips_exploration",
    "stations",
    "tariff_exploration",
    "takeovers",
    "cells_exploration",
    "companies_exploration",
    "waiting_exploration",
    "ocpi_exploration",
    "power_exploration",
)
"""Explorations of the features, for which the core has branches too."""
OTHER_EVERY = 7


def scenario_of(seed):
    """Return the exploration that plays a seed: every seventh seed goes to the next of the features' explorations."""
    turn, rest = divmod(seed, OTHER_EVERY)
    return "core_exploration" if rest else OTHER_EXPLORATIONS[turn % len(OTHER_EXPLORATIONS)]


def new_coverage(folder, suffix=None):
    return Coverage(
        data_file=str(Path(folder) / "reach"),
        data_suffix=suffix,
        branch=True,
        config_file=False,
        include=[str(AUDIT / "*"), *(str(ROOT / "nodes" / pattern) for pattern in CORE)],
        omit=[str(ROOT / "nodes" / "cluster" / pattern) for pattern in REAL_ADAPTERS],
    )


def play_measured(folder, seeds):
    """Play seeds in this process, save their coverage in the folder, and return the seeds that failed."""
    coverage = new_coverage(folder, suffix=True)
    with coverage.collect():
        # The nodes are imported only now, so that the branches of their import count.
        from sim.scenario.load import load_scenario
        from sim.studies.explore.one_seed import play
        from sim.studies.explore.task import Task

        failed = []
        for seed in seeds:
            data = dict(load_scenario(Path(scenario_of(seed))).resolved)
            if play(Task(seed, data)).verdict != "PASS":
                failed.append(seed)
    coverage.save()
    return failed


def measure(seeds, workers):
    """Return coverage.py's report on each file, and the seeds that failed."""
    with TemporaryDirectory() as folder:
        with multiprocessing.get_context("spawn").Pool(workers) as pool:
            shares = [(folder, seeds[first::workers]) for first in range(workers)]
            failed = sorted(seed for some in pool.starmap(play_measured, shares) for seed in some)
        coverage = new_coverage(folder)
        coverage.combine([folder])
        report = Path(folder) / "report.json"
        coverage.json_report(outfile=str(report))
        return json.loads(report.read_text())["files"], failed


def report_lines(files):
    """Yield each branch that wasn't taken, and then the share of the taken branches in each package and in all."""
    taken = Counter()
    existing = Counter()
    for name, file in files.items():
        path = Path(name).resolve().relative_to(ROOT)
        if path.parts[0] != "nodes":
            continue
        for line, target in file["missing_branches"]:
            goal = f"line {target}" if target > 0 else "the function's end"
            yield f"{path}:{line}: never to {goal}: {linecache.getline(name, line).strip()}"
        for part in (f"nodes/{path.parts[1]}", "all"):
            taken[part] += len(file["executed_branches"])
            existing[part] += len(file["executed_branches"]) + len(file["missing_branches"])
    for part in sorted(existing, key=lambda part: (part == "all", part)):
        yield f"{part}: {taken[part]} of {existing[part]} branches ({100 * taken[part] / existing[part]:.1f} %)"


def audit_modules():
    """Return the path of each module of the audit that has rules, by the module's name without its package."""
    return {path.stem: path for path in sorted(AUDIT.rglob("*.py")) if Rules(path.read_text()).deciding_lines()}


def audit_rules():
    """Return the lines that decide each rule of the audit, by the rule's module and name."""
    modules = {module: Rules(path.read_text()).deciding_lines() for module, path in audit_modules().items()}
    return {(module, name): lines for module, rules in modules.items() for name, lines in rules.items()}


def accepted_rules():
    """Return the module and name of each rule that need not judge a case."""
    listed = (line.split(":") for line in ACCEPTED.read_text().splitlines() if line.startswith(" "))
    return {(module.strip(), name) for module, names in listed for name in names.split()}


def rule_lines(files):
    """Yield each rule that has judged no case and isn't accepted, and then the numbers of rules."""
    executed = {Path(name).resolve(): file["executed_lines"] for name, file in files.items()}
    rules = audit_rules()
    paths = audit_modules()
    idle = {rule for rule, lines in rules.items() if lines.isdisjoint(executed.get(paths[rule[0]], ()))}
    accepted = idle & accepted_rules()
    for module, name in sorted(idle - accepted):
        yield f"{paths[module].relative_to(ROOT)}:{min(rules[module, name])}: {name} never judged a case"
    yield f"sim/audit: {len(rules) - len(idle)} of {len(rules)} rules judged a case; {len(accepted)} others are accepted"


def main():
    from sim.studies.explore.task import parse_seeds

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", type=parse_seeds, help="A..B")
    parser.add_argument("--workers", type=int, default=os.cpu_count())
    options = parser.parse_args()
    files, failed = measure(options.seeds, min(options.workers, len(options.seeds)))
    print(*report_lines(files), *rule_lines(files), sep="\n")
    if failed:
        raise SystemExit(f"These seeds failed: {', '.join(f'{seed} of {scenario_of(seed)}' for seed in failed)}")


if __name__ == "__main__":
    main()
