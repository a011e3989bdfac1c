"""The report's tables for programs."""
