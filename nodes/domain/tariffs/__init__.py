"""Tariffs: their versions, which one applies, and what a charge costs under it."""
