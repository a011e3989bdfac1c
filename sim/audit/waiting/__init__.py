"""P15: the waiting line."""
