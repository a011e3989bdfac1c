"""P2: nothing that was acknowledged is lost."""
