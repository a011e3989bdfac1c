"""Shares a site's grid connection among its points, with the schedulers of ``nodes.sites``."""
