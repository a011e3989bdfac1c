"""Runs of a scenario: in virtual time, in local processes, or against deployed nodes; and the run folder.

This package may import the worlds and everything below the worlds, but not the report.
"""
