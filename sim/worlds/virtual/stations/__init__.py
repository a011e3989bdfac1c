"""The charging stations of a simulated network."""
