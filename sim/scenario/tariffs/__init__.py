"""The tariffs of a scenario."""
