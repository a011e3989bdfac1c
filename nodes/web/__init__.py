"""The web client: the static files, the routes serving the files, and ``recarga web``, a reverse proxy for nodes.

This package may import the API and everything below the API, but no feature.
"""
