"""A node as a process: assembly from the settings, start and stop, traces.

This package also has the node's commands, and may import everything in ``nodes``.
"""
