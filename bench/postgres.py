"""A temporary PostgreSQL server, as the laboratory starts it."""

from sim.worlds.postgres import READY_S, SERVICE_USERS, SETTINGS, Postgres, Unavailable, postgres

__all__ = ["READY_S", "SERVICE_USERS", "SETTINGS", "Postgres", "Unavailable", "postgres"]
