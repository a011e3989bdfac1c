"""Measures the costs of a CPU profile (``sim.scenario.cpu``) on real node processes."""
