"""``python -m sim.experiments.worker``: runs the task on stdin, and writes the result to stdout as a line of JSON."""

import os
import sys
from base64 import b64encode

import orjson

from sim.experiments.one_replication import play
from sim.experiments.replication import Task


def main() -> None:
    """Run the task on stdin."""
    answer = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)  # what the nodes' code prints must not mix with the result
    result = play(Task.from_line(sys.stdin.buffer.readline()))
    answer.write(orjson.dumps(result.to_json() | {"page": b64encode(result.report).decode()}))
    answer.close()


if __name__ == "__main__":
    main()
