"""Scenario files: their schema, limits, loading, and checks for the kinds of run.

Of the laboratory, this package may import only the engine, the records, ``sim.util`` and the errors.
"""
