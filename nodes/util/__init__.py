"""Helpers without knowledge of charging: tasks, clocks, logs."""
