"""Wording, statistics and HTTP sessions, which know nothing about runs.

This package imports nothing else of the laboratory.
"""
