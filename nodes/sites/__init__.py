"""Sharing a site's power among its charging points (docs/guides/share_a_grid_connection.md)."""
