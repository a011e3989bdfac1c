"""Entry point of ``python -m sim``, which is the same as ``recarga``."""

from sim.cli import main

if __name__ == "__main__":
    main()
