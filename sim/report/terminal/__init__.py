"""The summary in a terminal."""
