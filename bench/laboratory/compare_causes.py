"""Where the CPU time of a run goes, by phase and by cause, on scenarios as users write them.

A flat profile by function hides work that many functions share. Here a timer samples the stack. While the run plays, a
sample's *cause* is the callback that the virtual loop is running, without the layers that only deliver it; in the other phases it is the step of that phase.
"""

import signal
import time
import warnings
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path
from traceback import walk_stack
from types import CodeType, FrameType
from typing import NamedTuple

import recarga
from bench.result import Options, Result, Row

SCENARIOS = Path(__file__).parents[1] / "own_scenarios"
_ROOT = f"{Path(__file__).parents[2]}/"
_SAMPLE_S = 0.005
_CAUSES_SHOWN = 8
_PHASES = {"play": "sim/engine/loop.py", "audit": "sim/audit/", "report": "sim/report/"}
"""The code by which a stack shows its phase. The first match counts, and all other work is set-up."""
_PASSING_ON = (
    *("sim/engine/", "nodes/util/", "sim/worlds/virtual/", "nodes/core/dispatcher.py", "nodes/actors/mailbox.py"),
    *("sim/audit/audit.py", "sim/report/audited.py", "sim/report/build.py", "sim/report/files.py"),
)
"""Code that only passes work on, and so is no cause."""


class Cause(NamedTuple):
    """What a sample's CPU time was spent for."""

    phase: str
    function: str


def run(options: Options) -> Result:
    """Play each scenario in a process of its own, and list its largest causes. ``cases`` may also name files."""
    shipped = {path.stem: path for path in sorted(SCENARIOS.glob("*.yaml"))}
    rows: list[Row] = []
    notes = []
    for name in options.cases or shipped:
        with ProcessPoolExecutor(1, get_context("spawn")) as pool:
            cpu_s, samples = pool.submit(sample_run, shipped.get(name, Path(name))).result()
        phases = Counter(cause.phase for cause in samples.elements())
        shares = ", ".join(f"{phase} {100 * number / samples.total():.0f} %" for phase, number in phases.most_common())
        notes.append(f"{name}: {cpu_s:.1f} CPU s; {shares}")
        for cause, number in samples.most_common(_CAUSES_SHOWN):
            share = round(100 * number / samples.total(), 1)
            rows.append({"scenario": name, "phase": cause.phase, "cause": cause.function, "% of CPU time": share})
    return Result("CPU time by cause", rows, notes=notes)


def sample_run(scenario: Path) -> tuple[float, Counter[Cause]]:
    """Run, audit and report a scenario. Return the CPU time, and the number of samples of each cause."""
    samples: Counter[Cause] = Counter()
    signal.signal(signal.SIGPROF, lambda _, frame: samples.update([cause_of(frame)]))
    started_s = time.process_time()
    signal.setitimer(signal.ITIMER_PROF, _SAMPLE_S, _SAMPLE_S)
    try:
        with warnings.catch_warnings(action="ignore"):
            recarga.run(scenario, progress=False)
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
    return time.process_time() - started_s, samples


def cause_of(innermost: FrameType | None) -> Cause:
    """Return the phase of a stack, and the outermost function within that phase which does work of its own."""
    codes = [frame.f_code for frame, _ in walk_stack(innermost)][::-1]
    own = [code for code in codes if _file_of(code).startswith(("nodes/", "sim/"))]
    for phase, marker in _PHASES.items():
        begin = next((at for at, code in enumerate(own) if _file_of(code).startswith(marker)), None)
        if begin is not None:
            working = (code for code in own[begin:] if not _file_of(code).startswith(_PASSING_ON))
            return Cause(phase, _name_of(next(working, own[-1])))
    return Cause("set-up", "imports, scenario and city")


def _file_of(code: CodeType) -> str:
    return code.co_filename.removeprefix(_ROOT)


def _name_of(code: CodeType) -> str:
    return f"{Path(code.co_filename).stem}.{code.co_qualname}"
