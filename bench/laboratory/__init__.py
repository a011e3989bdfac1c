"""Benchmarks of the simulator, the load generator and the commands."""
