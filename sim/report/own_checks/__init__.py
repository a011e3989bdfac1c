"""A user's own checks of a run."""
