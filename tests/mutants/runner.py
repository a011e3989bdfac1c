"""The pytest plugin that runs tests without a guard. Each run is a fork of the process that has collected them.

Processes that a test starts keep all guards.
"""

import builtins
import gc
import inspect
import json
import multiprocessing
import os
import signal
import sys
from collections import Counter
from contextlib import closing, suppress
from enum import StrEnum
from functools import cache
from importlib.machinery import SourceFileLoader
from time import monotonic

import pytest

from tests.mutants.guards import SWITCH, Switches, digest, module_of

FORK = multiprocessing.get_context("fork")
PATIENCE_S = 15
"""Without a guard, a test hangs if it takes that much longer than three times its usual time."""


class Verdict(StrEnum):
    KILLED = "killed"
    ACCEPTED = "accepted"
    SURVIVED = "survived"
    NEVER_FIRED = "never fired"


class Runner:
    """Create it before the source is imported, and give it to ``pytest.main`` with its ``test_paths``."""

    def __init__(self, tests_by_source, accepted, cache_file, tries=None):
        self._switches = Switches()
        _load_instead({source: self._switches.compile(module_of(source), source) for source in tests_by_source})
        setattr(builtins, SWITCH, self._switches.value)
        self.guards = self._switches.guards
        self.verdicts = {}
        self._accepted = accepted
        self._cache_file = cache_file
        self._tries = tries
        self._tests_by_source = {guard.path: tests_by_source[guard.path] for guard in self.guards}
        self.test_paths = sorted({str(path) for paths in self._tests_by_source.values() for path in paths})
        self._versions = {
            source: digest(str([guard.name + guard.version for guard in self.guards if guard.path == source]))
            for source in self._tests_by_source
        }
        known = json.loads(cache_file.read_text()) if cache_file.exists() else {}
        self._traces = known.get("traces", {})
        """By test: its time, the guards that fire in it, and the versions of the source files that were traced."""
        self._results = known.get("results", {})
        """By guard and test: whether the test passes without the guard."""
        self._has_failed = False

    def pytest_runtest_logreport(self, report):
        self._has_failed |= report.failed

    @pytest.hookimpl(tryfirst=True)
    def pytest_report_teststatus(self, report):
        return None if self._switches.removed is None else (report.outcome, "", "")  # these failures are no news

    def pytest_runtestloop(self, session):
        if session.testsfailed:
            raise session.Failed("the tests could not be collected")
        # What the first test imports and compiles, no fork has to.
        for item in session.items[:1]:
            session.ihook.pytest_runtest_protocol(item=item, nextitem=None)
        gc.freeze()
        for source, test_files in self._tests_by_source.items():
            paths = {path.resolve() for path in test_files}
            self._judge_source(source, [item for item in session.items if item.path in paths])
        return True

    def _judge_source(self, source, items):
        """Judge the guards of a source file. The other tests run only if the tests of guards leave a guard open."""
        tests = {_key(item) for item in items}
        open_guards = []
        for guard in self.guards:
            if guard.path != source:
                continue
            if guard.name in self._accepted:
                self.verdicts[guard] = Verdict.ACCEPTED
            elif any(test in tests and not passes for test, passes in self._results_of(guard).items()):
                self.verdicts[guard] = Verdict.KILLED
            else:
                open_guards.append(guard)
        for tried in ([item for item in items if "guards" in item.path.name], items):
            if open_guards:
                self._trace(source, tried)
            for guard in open_guards:
                self.verdicts[guard] = self._judge(guard, tried)
            open_guards = [guard for guard in open_guards if self.verdicts[guard] is not Verdict.KILLED]
        self._save()
        print(f"\n{source}: {len(open_guards)} guards without a test", file=sys.stderr)

    def _trace(self, source, items):
        """Run the tests with all guards, and note which fire. A source file whose guards changed is traced again."""
        new = [item for item in items if self._versions[source] not in self._trace_of(item)["versions"]]
        if new:
            print(f"\n{source}: running {len(new)} tests with all guards", file=sys.stderr)
        names = {guard.name for guard in self.guards}
        with closing(self._forked(new, None)) as runs:
            for item, passes, trace in runs:
                if not passes:
                    self._save()
                    pytest.exit(f"{item.nodeid} fails with all guards in place", returncode=2)
                known = self._trace_of(item)
                known["seconds"] = trace["seconds"]
                known["fired"] = [name for name in known["fired"] if name not in names] + trace["fired"]
                known["versions"] = sorted({*known["versions"], *self._versions.values()})

    def _trace_of(self, item):
        return self._traces.setdefault(_key(item), {"fired": [], "versions": []})

    def _judge(self, guard, items):
        firing = [item for item in items if guard.name in self._traces[_key(item)]["fired"]]
        results = self._results_of(guard)
        untried = [item for item in self._likeliest_first(firing)[: self._tries] if _key(item) not in results]
        with closing(self._forked(untried, guard.name)) as runs:
            for item, passes, _ in runs:
                results[_key(item)] = passes
                if not passes:
                    return Verdict.KILLED
        return Verdict.SURVIVED if firing else Verdict.NEVER_FIRED

    def _likeliest_first(self, items):
        """Tests of guards come first, then the fastest case of each test, then further cases."""
        cases = Counter()
        ranks = {}
        for item in sorted(items, key=self._seconds):
            cases[item.function] += 1
            ranks[item] = "guards" not in item.path.name, cases[item.function] > 1
        return sorted(ranks, key=ranks.get)

    def _forked(self, items, removed):
        """Run tests in a fork until one fails. Yields each, whether it has passed, and its trace."""
        if not items:
            return
        results, sending = FORK.Pipe(duplex=False)
        process = FORK.Process(target=self._run, args=(items, removed, sending))
        with sending:
            process.start()
        try:
            for item in items:
                outcome = False, None  # it hangs, or has ended its process
                with suppress(EOFError):
                    if results.poll(None if removed is None else PATIENCE_S + 3 * self._seconds(item)):
                        outcome = results.recv()
                    else:
                        os.kill(process.pid, signal.SIGALRM)  # pytest-timeout ends the test
                yield item, *outcome
        finally:
            process.join(PATIENCE_S)  # it tears its fixtures down
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.join()
            results.close()

    def _run(self, items, removed, results):
        os.setpgrp()
        config = items[0].config
        config.option.tbstyle = "native"
        config.option.maxfail = 1
        self._switches.removed = removed
        for item, following in zip(items, [*items[1:], None], strict=True):
            self._switches.fired.clear()
            self._has_failed = False
            began_s = monotonic()
            item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
            results.send((not self._has_failed, {"seconds": monotonic() - began_s, "fired": [*self._switches.fired]}))
            if self._has_failed:
                break

    def _seconds(self, item):
        return self._traces[_key(item)]["seconds"]

    def _results_of(self, guard):
        return self._results.setdefault(f"{guard.name} {guard.version}", {})

    def _save(self):
        self._cache_file.parent.mkdir(exist_ok=True)
        draft = self._cache_file.with_suffix(".new")
        draft.write_text(json.dumps({"traces": self._traces, "results": self._results}))
        draft.replace(self._cache_file)


@cache
def _key(item):
    """Return a name for a test that changes with its function, also inside a decorator such as ``at_quay``."""
    wrapped = filter(inspect.isfunction, inspect.getclosurevars(item.function).nonlocals.values())
    source = "".join(map(inspect.getsource, (item.function, *wrapped)))
    return f"{item.nodeid} {digest(source)}"


def _load_instead(code_by_path):
    """Let imports of these files get that code. Their bytecode files are neither read nor written."""
    code_by_file = {str(path.resolve()): code for path, code in code_by_path.items()}
    get_code = SourceFileLoader.get_code
    SourceFileLoader.get_code = lambda loader, name: code_by_file.get(loader.path) or get_code(loader, name)
