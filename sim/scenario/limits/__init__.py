"""The limits on a run's figures, which the key ``slo`` lists."""
