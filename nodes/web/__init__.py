"""The web client: the static files, the routes serving the files, and ``recarga web``, a reverse proxy for nodes."""
