"""Nodes in containers: a Compose project of a scenario, a project that already runs, and their faults."""
