"""The HTTP operations of stations."""
