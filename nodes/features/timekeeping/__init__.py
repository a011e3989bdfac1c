"""Timekeeping: what a node does while its clock is in doubt, and how the doubt ends."""
