"""Whatever plays many runs, or tests other people's servers: sweeps, comparisons and their gate, capacity and explorations.

This package may import all of the laboratory but the command line.
"""
