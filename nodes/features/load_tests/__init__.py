"""Tells a load test whether the node is in real use, and remembers which data the earlier tests have made."""
