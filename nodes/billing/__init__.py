"""A node's bills: when they are issued, how operators correct them, and their forms as JSON, OCPI CDRs and CSV."""
