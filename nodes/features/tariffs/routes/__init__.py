"""The HTTP operations of tariffs."""
