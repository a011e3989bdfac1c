"""Generators of the documents that describe the API: OpenAPI, AsyncAPI and the page of problem types."""
