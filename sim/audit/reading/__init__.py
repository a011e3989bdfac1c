"""Reads a run's history and databases, and indexes them for the checks."""
