"""The readers of JSON and YAML, and the wording of validation errors, of version 0.1.0."""
