"""Helpers without knowledge of charging: tasks, clocks, logs, files and the documents that users write.

This package may import the ports and everything below the ports.
"""
