"""Trips and their stops."""
