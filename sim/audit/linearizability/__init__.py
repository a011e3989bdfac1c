"""P5: one order of each point's requests explains all responses."""
