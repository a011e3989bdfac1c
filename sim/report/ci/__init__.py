"""The results for CI systems."""
