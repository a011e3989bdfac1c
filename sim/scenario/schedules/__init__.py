"""Fault schedules: the faults of a scenario, and the random faults of an exploration."""
