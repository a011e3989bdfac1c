"""The HTTP API of a node (FastAPI): routes, schemas and middleware.

The subpackage ``server`` runs the API on uvicorn. This package may import the core and everything below the core, but no feature.
"""
