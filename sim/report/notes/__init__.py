"""The notes on the limits and defaults that changed a run's figures."""
