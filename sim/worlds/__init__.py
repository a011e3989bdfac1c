"""The networks that a run uses: local processes, nodes deployed elsewhere, or a simulation in virtual time.

This package may import the fleet, the measures and everything below these.
"""
