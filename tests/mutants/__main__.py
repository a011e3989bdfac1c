"""``make mutants``: removes one guard at a time, and lists those that no quick test misses (CONTRIBUTING.md)."""

import argparse
import sys
from collections import Counter
from pathlib import Path

import pytest

from tests.mutants.areas import PathError, accepted_guards, protected_sources, source_files, tests_of
from tests.mutants.guards import outdated
from tests.mutants.runner import Runner, Verdict


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.mutants", description=__doc__)
    parser.add_argument("paths", nargs="*", type=Path, help="source files or folders (default: those of areas.py)")
    parser.add_argument("--tries", type=int, help="the most tests to run for a guard (default: all in which it fires)")
    options = parser.parse_args()

    try:
        sources = source_files(options.paths) if options.paths else protected_sources()
        tests_by_source = {source: tests_of(source) for source in sources}
    except PathError as error:
        parser.error(str(error))
    runner = Runner(tests_by_source, accepted_guards(), Path(".cache/mutants.json"), options.tries)
    if not runner.guards:
        print("These source files have no guards.")
        return 0
    code = pytest.main(["-qq", "-m", "not long and not system and not browser", *runner.test_paths], [runner])
    if code not in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED):
        return code

    missed = [guard for guard in runner.guards if runner.verdicts[guard] in (Verdict.SURVIVED, Verdict.NEVER_FIRED)]
    for guard in missed:
        print(f"{guard.path}:{guard.line}: {runner.verdicts[guard]}\n    {guard.name}")
    gone = outdated(accepted_guards())
    for name in gone:
        print(f"tests/mutants/accepted.txt names a guard that is gone\n    {name}")
    counts = Counter(runner.verdicts.values())
    print(f"{len(runner.guards)} guards:", ", ".join(f"{counts[verdict]} {verdict}" for verdict in Verdict))
    if missed:
        print('"Test a guard" in CONTRIBUTING.md says what to do with each of these guards.')
    return 1 if missed or gone else 0


if __name__ == "__main__":
    sys.exit(main())
