"""Reserving any point of a site, the waiting list, and weekly reservations."""
