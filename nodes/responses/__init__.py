"""A node's responses: the response type, problem details, and the JSON of records."""
