"""Reads a table of drivers and plans its import, for the command line and for the browser."""
