"""Sharing a site's power among its charging points (docs/smart_charging.md)."""
