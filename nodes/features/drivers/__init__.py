"""Drivers as operators manage them: invitations, devices and blocks."""
