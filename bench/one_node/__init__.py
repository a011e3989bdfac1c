"""Benchmarks of a single node."""
