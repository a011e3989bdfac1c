"""Alerts about problems that need an operator's attention, and webhooks to report the alerts."""
