"""The report about another server: violations, their evidence, and advice."""
