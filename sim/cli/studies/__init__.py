"""The commands that play many runs, or compare runs."""
