"""Bills, and the measured usage from which bills are priced."""
