"""Judges a scenario's limits, after a run and while the run goes on."""
