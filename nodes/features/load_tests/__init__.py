"""Tells a load test whether the node is in real use and what goes on inside, and remembers which data tests have made."""
