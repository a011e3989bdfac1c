"""Alerts: what needs an operator's attention, and the webhooks that report it."""
