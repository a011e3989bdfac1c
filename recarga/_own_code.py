"""The classes that a user's own code gets as its argument."""

from sim.fleet.car import Car

__all__ = ["Car"]
