"""Retention: moves old history from the database to compressed files."""
