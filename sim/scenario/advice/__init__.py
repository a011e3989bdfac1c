"""Finds what is valid in a scenario, but can't be played or is probably not meant."""
