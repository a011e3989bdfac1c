"""What a node answers: the response itself, problems, and the JSON of records."""
