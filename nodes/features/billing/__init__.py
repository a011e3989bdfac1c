"""A node's bills: issuing, corrections by operators, and output as JSON, OCPI CDRs and CSV."""
