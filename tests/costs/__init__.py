"""Keeps the tests cheap: processes are forked instead of started, and one budget limits the work of all tests in CI."""
