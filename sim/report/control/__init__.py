"""The control run, which plays the same drivers without concurrency control."""
