"""The keys of scenario files as data: for the reference, for editors, and for hints."""
