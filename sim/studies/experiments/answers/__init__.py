"""The answer at the top of a sweep's page, for each kind of question."""
