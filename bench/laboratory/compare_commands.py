"""CPU time of whole commands, compared with the first release on the same Python and libraries."""

import os
import resource
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path
from statistics import median

from bench.interleave import interleave, ratio
from bench.release import ROOT, unpack
from bench.result import Options, Result, Row

RELEASE = "6414032"
COMMANDS = {
    "--help": "0.3 s",
    "client --help": "0.3 s",
    "validate scenarios/rush_hour.yaml": "0.5 s",
    "run scenarios/rush_hour.yaml": f"0.64 of {RELEASE}",
}
"""With their aims."""


def run(options: Options) -> Result:
    """Run each command in turns with the release's, if the clone has that commit."""
    rows: list[Row] = []
    ratios = []
    notes = []
    with tempfile.TemporaryDirectory(prefix="recarga-release-") as folder:
        trees = {"now": ROOT}
        if unpack(RELEASE, Path(folder)):
            trees["release"] = Path(folder)
        else:
            notes.append(f"the release is left out: git has no commit {RELEASE} here")
        for command, aim in COMMANDS.items():
            measures = {name: partial(_cpu_s, tree, command) for name, tree in trees.items()}
            interleave(measures, 1)  # writes the bytecode
            turns = interleave(measures, options.rounds)
            medians = {f"CPU s, {name}": round(median(each), 2) for name, each in turns.items()}
            rows.append({"recarga": command, "aim": aim, **medians})
            if "release" in turns:
                ratios.append(ratio(f"CPU time of recarga {command}: now / {RELEASE}", turns["now"], turns["release"]))
    return Result("Commands, from start to end", rows, ratios, notes)


def _cpu_s(tree: Path, command: str) -> float:
    """Run a command with the code in that folder; return its user and system time."""
    environment = {**os.environ, "PYTHONPATH": str(tree), "PYTHONDONTWRITEBYTECODE": ""}
    with tempfile.TemporaryDirectory(prefix="recarga-run-") as out:
        words = [*command.split(), *(["--out", out] if command.startswith("run ") else [])]
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run(
            [sys.executable, "-m", "sim", *words], cwd=tree, env=environment, check=True, capture_output=True
        )
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
