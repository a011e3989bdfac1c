"""What became of the drivers."""
