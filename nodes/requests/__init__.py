"""The requests to a node, and the callers sending the requests.

This package may import only the responses, the domain, the configuration and the errors.
"""
