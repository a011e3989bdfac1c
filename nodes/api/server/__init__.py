"""The HTTP server: uvicorn with limits for connections, slow clients and request heads, and with TLS."""
