"""A driver's data as a whole: its erasure (docs/history.md)."""
