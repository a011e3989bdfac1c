"""The companies of a simulated network, honest or not."""
