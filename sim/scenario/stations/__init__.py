"""The keys about charging stations."""
