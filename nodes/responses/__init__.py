"""A node's responses: the response type, problem details, and the JSON of records.

This package may import only the domain, the configuration and the errors.
"""
