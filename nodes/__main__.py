"""Entry point of ``python -m nodes node …`` and ``python -m nodes broker …``, which run without the simulator."""

from nodes.runtime.cli import app
from nodes.util.command_line import run_program

if __name__ == "__main__":
    run_program(app)
