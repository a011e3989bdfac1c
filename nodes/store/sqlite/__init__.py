"""The SQLite side of the store: file, process lock and statements."""

FULL_SYNC = ("PRAGMA fullfsync = ON", "PRAGMA checkpoint_fullfsync = ON")
"""Pragmas for a real sync on macOS, where ``fsync`` leaves data in the drive's cache. Other systems ignore them."""
