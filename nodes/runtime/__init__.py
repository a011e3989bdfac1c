"""A node as a process: assembly from the settings, start and stop, traces."""
