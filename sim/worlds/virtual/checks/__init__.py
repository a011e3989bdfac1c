"""Checks that look inside the simulated nodes, where the audit can't."""
