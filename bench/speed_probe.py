"""The speed of a core over time. On a shared host it halves for seconds or minutes, and CPU time grows with it."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import harmonic_mean

_PAUSE_S = 0.05
_DOCUMENT = [{"id": str(number), "values": list(range(10))} for number in range(100)]


class SpeedProbe:
    """Reads what the probes have measured so far."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def slowness(self, cores: Iterable[int], from_s: float, until_s: float) -> float:
        """Return the CPU seconds of the probe's task on these cores between two values of ``time.monotonic``."""
        lines = (line for core in cores for line in (self._folder / f"core-{core}").read_text().splitlines())
        return harmonic_mean([cpu_s for at_s, cpu_s in map(json.loads, lines) if from_s <= at_s <= until_s])


@contextmanager
def probing(cores: Iterable[int], folder: Path) -> Iterator[SpeedProbe]:
    """Run a probe on each core, which takes about 2 % of it."""
    with ExitStack() as stack:
        for core in cores:
            file = stack.enter_context((folder / f"core-{core}").open("w"))
            process = stack.enter_context(subprocess.Popen([sys.executable, "-P", __file__, str(core)], stdout=file))
            stack.callback(process.kill)
        yield SpeedProbe(folder)


def _probe(core: int) -> None:
    os.sched_setaffinity(0, {core})
    while True:
        time.sleep(_PAUSE_S)
        json.loads(json.dumps(_DOCUMENT))  # fills the caches
        before_s = time.thread_time()
        json.loads(json.dumps(_DOCUMENT))
        sum(number * number for number in range(4_000))
        print([time.monotonic(), time.thread_time() - before_s], flush=True)


if __name__ == "__main__":
    _probe(int(sys.argv[1]))
