"""The history and the other files that a run records, with their readers.

Of the laboratory, this package may import only ``sim.util`` and the errors.
"""
