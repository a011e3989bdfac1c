"""Entry point of the command ``recarga`` and of ``python -m sim``."""

from nodes.util.early_signals import stoppable


def main() -> None:
    """Import the command line, and run it."""
    with stoppable():
        from sim import cli

        cli.main()


if __name__ == "__main__":
    main()
