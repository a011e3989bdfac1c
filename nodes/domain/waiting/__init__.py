"""Waiting entries, and the rules by which points serve them."""
