"""The classes that a user's own code gets as its argument."""

from sim.fleet.car import Car
from sim.own_code.attempt import Attempt

__all__ = ["Attempt", "Car"]
