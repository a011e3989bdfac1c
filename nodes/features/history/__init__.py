"""Archives of old history, and the export and erasure of a driver's data."""
