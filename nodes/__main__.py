"""Entry point of ``python -m nodes node …`` and ``python -m nodes broker …``, which run without the simulator."""

from nodes.util.early_signals import stoppable

if __name__ == "__main__":
    with stoppable():
        from nodes.runtime.cli import app
        from nodes.util.command_line import run_program

        run_program(app)
